import { compactStorageLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { type Declaration, levelUse } from '../../../framework/state/declaration.ts'
import type { StoreKeys } from '../../../framework/state/store-keys.ts'

export const compactUse = levelUse(compactStorageLevel, 'the compact storage format')

export const formatKeys: StoreKeys = {
  kind: 'keys',
  prefix: 'storage-format/',
  about: 'Whether all nodes support the compact format.',
}

export const state = (): Declaration[] => [formatKeys, compactUse]
