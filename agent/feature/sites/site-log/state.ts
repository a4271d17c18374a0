import type { Declaration } from '../../../framework/state/declaration.ts'
import type { StoreKeys } from '../../../framework/state/store-keys.ts'

export const siteLogKeys: StoreKeys = {
  kind: 'keys',
  prefix: 'site-logs/',
  about: "The generation of each site's log, and which of two servers was last allowed to continue it alone.",
}

export const state = (): Declaration[] => [siteLogKeys]
