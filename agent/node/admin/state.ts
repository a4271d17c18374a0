import type { Declaration } from '../../framework/state/declaration.ts'
import type { StoreKeys } from '../../framework/state/store-keys.ts'

export const adminKeys: StoreKeys = {
  kind: 'keys',
  prefix: 'admin/',
  about: 'The last command that changed something outside the store. Its versions are entries in the history.',
}

export const state = (): Declaration[] => [adminKeys]
