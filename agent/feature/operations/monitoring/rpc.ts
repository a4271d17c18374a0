import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { OperatedPrometheus } from './installed.ts'

/** The cluster's name, and the Prometheus that the Prometheus operator runs in this namespace, if there is one. */
export const monitoringSetupCall = adminCall('monitoring', { namespace: field.string })
  .withoutHistory()
  .logs('namespace')
  .returns<{
    cluster: string
    operated?: OperatedPrometheus
    /** Without it, the command of release 0.6.0 grants `nodes/proxy` instead of `nodes/metrics`. */
    acceptsMetricsPermission: true
  }>()
