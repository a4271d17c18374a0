import { encryptionKeys } from '../../../cluster/encryption/records.ts'
import type { Declaration } from '../../../framework/state/declaration.ts'

export const state = (): Declaration[] => [encryptionKeys]
