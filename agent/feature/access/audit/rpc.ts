import { adminCall } from '../../../framework/admin-rpc.ts'
import { type FieldsFor, field } from '../../../framework/request-schema.ts'
import type { EventQuery } from './event-query.ts'

/**
 * Streams JSON lines: audit events with an added `node`, and `{ node, problem }` for a node whose events are missing. It is a
 * byte stream so that an event is passed on as it is stored.
 */
export const auditEventsCall = adminCall('audit-events', {
  since: field.optional(field.string),
  follow: field.optional(field.boolean),
  user: field.optional(field.string),
  namespace: field.optional(field.string),
} satisfies FieldsFor<EventQuery>)
  .reads()
  .streamsBytes()
