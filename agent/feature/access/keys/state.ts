import { keyManagementLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { type Declaration, levelUse } from '../../../framework/state/declaration.ts'

export const rotationUse = levelUse(keyManagementLevel, 'rotating the keys')

export const state = (): Declaration[] => [rotationUse]
