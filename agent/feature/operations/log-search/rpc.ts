import { withPods } from '../../../framework/admin-call/policy.ts'
import { adminCall, type RequestOf } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { LogBatch } from './shared/results.ts'

/** The first batch has the newest lines that match. With `follow`, further batches have the new lines. */
export const logSearchCall = adminCall('log-search', {
  /** Default: `default`. */
  namespace: field.optional(field.string),
  /** `KIND/NAME`, or the name of a pod or a workload. Absent: all pods of the namespace. */
  workload: field.optional(field.string),
  container: field.optional(field.string),
  text: field.optional(field.string),
  sinceUs: field.optional(field.number),
  untilUs: field.optional(field.number),
  tail: field.optional(field.number),
  follow: field.optional(field.boolean),
})
  .reads()
  .logs('namespace', 'workload', 'container')
  .perNamespace({
    ...withPods,
    readSubresource: 'log',
    fields: ['workload', 'container', 'text', 'sinceUs', 'untilUs', 'tail', 'follow'],
  })
  .streams<LogBatch>()

export type LogRequest = RequestOf<typeof logSearchCall>
