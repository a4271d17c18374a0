import { withPods } from '../../../framework/admin-call/policy.ts'
import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { ClusterHealth, Incident } from './shared/health.ts'

/** Asks every reachable node for its warnings. */
export const healthCall = adminCall('health', { namespace: field.optional(field.string) })
  .reads()
  .delegable()
  .perNamespace(withPods)
  .returns<ClusterHealth>()

/** The resolved incidents, the newest first. */
export const pastIncidentsCall = adminCall('health-past').reads().delegable().returns<Incident[]>()
