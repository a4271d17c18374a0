import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import { failoverConfigMap, failoverSchema } from '../../../control/controller/node/failover-settings.ts'
import { configMapSettings } from '../../../framework/settings-checks.ts'

export const settingsChecks = (): ObjectCheck[] => [configMapSettings(failoverConfigMap, failoverSchema)]
