import { keyManagementLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { type Declaration, levelUse } from '../../../framework/state/declaration.ts'
import type { StoreKeys } from '../../../framework/state/store-keys.ts'

export const revocationUse = levelUse(keyManagementLevel, 'revoking a user')

export const userKeys: StoreKeys = { kind: 'keys', prefix: 'users/', about: 'Issued certificates and revocations.' }

export const state = (): Declaration[] => [userKeys, revocationUse]
