import { siteLogLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { type Declaration, levelUse } from '../../../framework/state/declaration.ts'

export const pairUse = levelUse(siteLogLevel, 'a witness or tie-breaker')

export const state = (): Declaration[] => [pairUse]
