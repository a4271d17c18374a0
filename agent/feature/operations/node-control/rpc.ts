import { adminCall } from '../../../framework/admin-rpc.ts'
import type { RequirementResult } from '../../../framework/feature.ts'
import { field } from '../../../framework/request-schema.ts'
import type { NodeStatus } from '../../../framework/status.ts'

export const nodeStatusCall = adminCall('node-status').reads().delegable().returns<NodeStatus>()

export const agentLogCall = adminCall('node-log', {
  lines: field.optional(field.number),
  /** A duration, because the clocks of the two machines may differ. */
  ageMs: field.optional(field.number),
  follow: field.optional(field.boolean),
})
  .reads()
  .streamsBytes()

export const checkHostCall = adminCall('node-check').reads().returns<RequirementResult[]>()

/** Returns when the present run of the agent began. The agent stops after its response. */
export const restartCall = adminCall('node-restart', { force: field.optional(field.boolean) })
  .delegableWithout('force')
  .forOperators()
  .returns<{
    startedAt: string
  }>()
