import { siteLogLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { type Declaration, levelUse } from '../../../framework/state/declaration.ts'

export const pairUse = levelUse(siteLogLevel, 'a third vote from a witness or router')

export const state = (): Declaration[] => [pairUse]
