import { failoverConfigMap, failoverSchema } from '../../../control/controller/node/failover-settings.ts'
import { configMapSettings } from '../../../framework/settings-checks.ts'
import type { Declaration } from '../../../framework/state/declaration.ts'

export const state = (): Declaration[] => [configMapSettings(failoverConfigMap, failoverSchema)]
