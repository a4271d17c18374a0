import type { Declaration } from '../../../../framework/state/declaration.ts'
import type { StoreKeys } from '../../../../framework/state/store-keys.ts'

export const profileKeys: StoreKeys = {
  kind: 'keys',
  prefix: 'connect/profiles/',
  about: 'The profiles of `skein connect`.',
}

export const state = (): Declaration[] => [profileKeys]
