import type { Declaration } from '../../../framework/state/declaration.ts'
import type { StoreKeys } from '../../../framework/state/store-keys.ts'

export const userKeys: StoreKeys = { kind: 'keys', prefix: 'users/', about: 'Issued certificates and revocations.' }

export const state = (): Declaration[] => [userKeys]
