import { dualStackLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { type Declaration, levelUse } from '../../../framework/state/declaration.ts'

export const ipv6Use = levelUse(dualStackLevel, 'enabling IPv6')

export const state = (): Declaration[] => [ipv6Use]
