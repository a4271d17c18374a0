import { isEmpty } from '../../../framework/admin-call/policy.ts'
import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { CheckResult } from './scheduled/repository.ts'
import type { Listing } from './shared/snapshots.ts'

/** Streams a snapshot of the current state. With `plain`, it is not encrypted. */
export const saveSnapshotCall = adminCall('snapshot', { plain: field.optional(field.boolean) })
  .withoutHistory()
  .streamsBytes()

/** Takes a snapshot and stores it like a scheduled one. */
export const takeSnapshotCall = adminCall('snapshot-take')
  .delegable()
  .forOperators()
  .withoutHistory()
  .returns<{ name: string }>()

/** The same for a snapshot that does not displace a scheduled one. */
export const takeExtraSnapshotCall = adminCall('snapshot-take-extra').withoutHistory().returns<{ name: string }>()

export const listSnapshotsCall = adminCall('snapshot-list').reads().delegable().returns<Listing>()

/** Removes the snapshots that exceed `keep`, on all linked nodes and in their destinations. */
export const pruneSnapshotsCall = adminCall('snapshot-prune').returns<{ problems: string[] }>()

/** Runs the trial restore. */
export const checkSnapshotsCall = adminCall('snapshot-check')
  .delegable()
  .forOperators()
  .withoutHistory()
  .returns<CheckResult[]>()

/** Changes the given fields of the schedule, and returns the whole schedule. */
export const scheduleCall = adminCall('snapshot-schedule', {
  every: field.optional(field.string),
  keep: field.optional(field.string),
})
  .reads(isEmpty)
  .delegable()
  .logs('every', 'keep')
  .returns<{ every: string; keep: string }>()
