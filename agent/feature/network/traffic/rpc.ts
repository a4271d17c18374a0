import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { NodeTraffic } from './usage.ts'

/** With `allowsStale`, counters that were read in the last half minute are not read again. */
export const trafficCall = adminCall('traffic', {
  days: field.number,
  allowsStale: field.optional(field.boolean),
})
  .reads()
  .delegable()
  .returns<NodeTraffic>()

/** Asks the named nodes, or all members. This opens a link to each of them. */
export const clusterTrafficCall = adminCall('traffic-of-nodes', {
  days: field.number,
  nodes: field.optional(field.array(field.string)),
})
  .reads()
  .delegable()
  .returns<NodeTraffic[]>()
