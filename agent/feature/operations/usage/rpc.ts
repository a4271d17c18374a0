import { withPods } from '../../../framework/admin-call/policy.ts'
import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { Usage } from './shared/series.ts'

/** Without a field, the usage of the node that is asked. */
export const usageCall = adminCall('usage', {
  node: field.optional(field.string),
  namespace: field.optional(field.string),
})
  .reads()
  .delegable()
  .perNamespace(withPods)
  .returns<Usage & { namespace?: string }>()
