import { keyManagementLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { encryptionKeys } from '../../../cluster/encryption/records.ts'
import { type Declaration, levelUse } from '../../../framework/state/declaration.ts'

export const encryptionUse = levelUse(keyManagementLevel, 'encrypting Secrets')

export const state = (): Declaration[] => [encryptionKeys, encryptionUse]
