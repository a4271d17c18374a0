import { guardGrantsLevel, siteLogLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { type Declaration, levelUse } from '../../../framework/state/declaration.ts'
import type { StoreKeys } from '../../../framework/state/store-keys.ts'

export const siteLogUse = levelUse(siteLogLevel, 'a site log')
export const guardGrantsUse = levelUse(guardGrantsLevel, 'fencing by heartbeats between guards')

export const siteLogKeys: StoreKeys = {
  kind: 'keys',
  prefix: 'site-logs/',
  about: "The generation of each site's log, and which of two servers was last allowed to continue it alone.",
}

export const state = (): Declaration[] => [siteLogKeys, siteLogUse, guardGrantsUse]
