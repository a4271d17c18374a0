import { adminCall } from '../../framework/admin-rpc.ts'
import { field } from '../../framework/request-schema.ts'
import type { Outcome } from './delivery.ts'

export interface ReceiverListing {
  /** `told`: the texts of the open alerts that the receiver has been sent. */
  receivers: { name: string; target: string; afterMs: number; told: string[] }[]
  problems: string[]
}

/** `settings` become the keys of the receiver's Secret. */
export const addReceiverCall = adminCall('notify-add', {
  name: field.string,
  settings: field.record(field.string),
}).returns<void>()

export const removeReceiverCall = adminCall('notify-remove', { name: field.string }).returns<void>()

/** Sends a test message. `node` is the node that sent it. */
export const testReceiverCall = adminCall('notify-test', { name: field.string }).returns<Outcome & { node: string }>()

export const listReceiversCall = adminCall('notify-list').returns<ReceiverListing>()
