import type { Revision } from '../../../mesh/store/store.ts'
import { nodeLeaseNamespace } from '../../object/node-lease.ts'
import { registryPrefix, resourcePrefix } from './key.ts'

/**
 * The key of the liveness record. It is below `registryPrefix`, so the cache sees the record in order with the Leases.
 * It is not an object's key, so history, export and earlier releases skip it.
 */
export const livenessKey = `${registryPrefix}liveness`

export const leasesPrefix = resourcePrefix({ group: 'coordination.k8s.io', resource: 'leases' })
export const nodeLeasePrefix = `${leasesPrefix}${nodeLeaseNamespace}/`

/** A renewal of a Lease by a liveness record. */
export interface Renewal {
  timeMs: number
  /** The record's revision. */
  revision: Revision
}

interface Countdown {
  /** How many more renewals the leader promises at the usual interval. At 0 they are paused. Absent: they never pause. */
  remaining?: number
  /** How many renewals a node has requested during the pause. */
  requested?: number
}

/** One write that renews the Leases of all nodes except the silent ones. */
export interface LivenessRecord extends Renewal, Countdown {
  /** The last renewal of each node that the leader has not heard. Its revision is 0 if there is none. */
  silent: ReadonlyMap<string, Renewal>
}

interface StoredRecord extends Countdown {
  timeMs: number
  silent?: [name: string, timeMs: number, revision: Revision][]
}

export function encodeLiveness({ timeMs, silent, remaining, requested }: Omit<LivenessRecord, 'revision'>): Uint8Array {
  const stored: StoredRecord = { timeMs, remaining, requested }
  if (silent.size > 0) stored.silent = [...silent].map(([name, last]) => [name, last.timeMs, last.revision])
  return Buffer.from(JSON.stringify(stored))
}

export function decodeLiveness(value: Uint8Array, revision: Revision): LivenessRecord {
  const { silent = [], ...rest } = JSON.parse(new TextDecoder().decode(value)) as StoredRecord
  return { ...rest, revision, silent: new Map(silent.map(([name, timeMs, revision]) => [name, { timeMs, revision }])) }
}
