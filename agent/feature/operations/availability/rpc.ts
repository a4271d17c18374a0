import { withPods } from '../../../framework/admin-call/policy.ts'
import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { AvailabilityReport } from './shared/report.ts'

/** Asks every reachable full peer for its record of the last 30 days. */
export const availabilityCall = adminCall('availability', { namespace: field.optional(field.string) })
  .reads()
  .delegable()
  .perNamespace(withPods)
  .returns<AvailabilityReport>()
