import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { Acknowledgement } from '../../../framework/warning.ts'
import type { Outcome } from './delivery.ts'
import type { ReceiverListing } from './shared/listing.ts'

/** `settings` become the keys of the receiver's Secret. */
export const addReceiverCall = adminCall('notify-add', {
  name: field.string,
  settings: field.record(field.string),
})
  .delegable()
  .logs('name')
  .returns<void>()

export const removeReceiverCall = adminCall('notify-remove', { name: field.string })
  .delegable()
  .logs('name')
  .returns<void>()

/** Sends a test message. `node` is the node that sent it. */
export const testReceiverCall = adminCall('notify-test', { name: field.string })
  .delegable()
  .forOperators()
  .withoutHistory()
  .logs('name')
  .returns<Outcome & { node: string }>()

export const listReceiversCall = adminCall('notify-list').reads().delegable().returns<ReceiverListing>()

const warningSelector = {
  code: field.string,
  subject: field.optional(field.string),
  node: field.optional(field.string),
}

/** Returns the acknowledgements of the selected warnings, including those that existed before. */
export const acknowledgeCall = adminCall('warning-acknowledge', warningSelector)
  .delegable()
  .forOperators()
  .logs('code', 'subject', 'node')
  .returns<Acknowledgement[]>()

/** Returns the acknowledgements that were removed. */
export const unacknowledgeCall = adminCall('warning-unacknowledge', warningSelector)
  .delegable()
  .forOperators()
  .logs('code', 'subject', 'node')
  .returns<Acknowledgement[]>()
