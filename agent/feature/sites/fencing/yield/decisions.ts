/** When a server reports a fault of its node, and when another server accepts its yield. Pure. */

import { type VolumeRecord, volumeRecordPrefix } from '../../../../../api/object/volume-kind.ts'
import { nodeFaultAfterMs, suspectAfterMs, yieldEveryMs } from '../../../../control/object/failover-timing.ts'
import { type Fault, fencePrefix } from '../../../../control/object/fencing.ts'
import type { OwnSiteLog, RecordChange } from '../../../../framework/state/site-logs.ts'
import type { GuardReport } from '../guard/files.ts'
import { reliesOnGrants } from '../protocol/mode.ts'
import { type FenceRecord, isSoleVoter } from '../protocol/records.ts'

type Records = OwnSiteLog['records']

export const lastYieldKey = 'yields/last'

/** The site's last yield. */
export interface YieldRecord extends Fault {
  node: string
  /** By the cluster's clock, in milliseconds since the epoch. */
  atMs: number
}

/** A pod on this server that another server could take over. */
export interface PodFacts {
  uid: string
  /** NAMESPACE/NAME */
  name: string
  isRunning: boolean
  /** An error of the container runtime or the pod network. A wait is no error. */
  runtimeError?: string | undefined
  /** Why its replicated volume cannot be mounted on this server. */
  volumeError?: string | undefined
}

export interface Outage {
  uid: string
  reason: string
  sinceMs: number
  /** When the pod was last seen on this server. */
  seenMs: number
}

/** A reason has to fit into one datagram. */
const maxReasonLength = 200
/** The successor of a deleted pod still needs the fence to start. */
const successorMs = 60_000

/** Follows the pod that a fault of this node keeps down. */
export function nextOutage(
  before: Outage | undefined,
  pods: readonly PodFacts[],
  hasYielded: boolean,
  nowMs: number,
): Outage | undefined {
  // A pod's own spec can cause a runtime error, and must not move the pods that run.
  const isAnyRunning = pods.some(({ isRunning }) => isRunning)
  const down = pods.flatMap(({ uid, name, isRunning, runtimeError, volumeError }) => {
    const error = volumeError ?? (isAnyRunning ? undefined : runtimeError)
    return error && !isRunning ? { uid, reason: `pod ${name} cannot start: ${error}`.slice(0, maxReasonLength) } : []
  })
  const pod = down.find(({ uid }) => uid === before?.uid) ?? down[0]
  // A restarted agent continues the yield of its predecessor.
  if (pod) return { ...pod, sinceMs: before?.sinceMs ?? (hasYielded ? -Infinity : nowMs), seenMs: nowMs }
  const hasMoved = before && hasYielded && !pods.some(({ uid }) => uid === before.uid)
  return hasMoved && nowMs - before.seenMs < successorMs ? before : undefined
}

export const isFault = ({ sinceMs, seenMs }: Outage): boolean => seenMs - sinceMs >= nodeFaultAfterMs

/** Whether the node has something to yield, and refusing its grants would end its lease. */
export function canYield(node: string, records: Records): boolean {
  if (!reliesOnGrants(node, records) || records.get<FenceRecord>(fencePrefix + node)?.value.yielded) return false
  return (
    records.list<VolumeRecord>(volumeRecordPrefix).some(({ value }) => value.status.primary === node) ||
    records.list<{ node: string }>('pods/').some(({ value }) => value.node === node)
  )
}

/** A time far in the future comes from a clock that was wrong, and must not block all yields. */
export function recentYield(records: Records, nowMs: number): YieldRecord | undefined {
  const last = records.get<YieldRecord>(lastYieldKey)?.value
  return last && Math.abs(nowMs - last.atMs) < yieldEveryMs ? last : undefined
}

/** The changes with which `self` accepts the yield, or why it must not. */
export function acceptance(
  request: YieldRecord,
  self: string,
  { records, status }: Pick<OwnSiteLog, 'records' | 'status'>,
  ownFault?: Fault,
): RecordChange[] | string {
  const { node, atMs, ...yielded } = request
  // A pod's own spec can look like a fault of the node, and must not keep a database on a failed disk.
  const blocks = ({ kind }: Fault): boolean => kind === 'disk' || yielded.kind === 'node'
  if (ownFault && blocks(ownFault)) return `${self} has a fault too`
  const recent = recentYield(records, atMs)
  if (recent && blocks(recent)) return `${recent.node} has yielded less than ${yieldEveryMs / 60_000} minutes ago`
  if (isSoleVoter(status, node)) return `${node} has the site's only vote`
  const fence = records.get<FenceRecord>(fencePrefix + node)
  const value: FenceRecord = { id: `${self}/yield/${atMs}`, reporters: [], isComplete: false, ...fence?.value, yielded }
  return [
    { key: fencePrefix + node, version: fence?.version ?? 0, value },
    { key: fencePrefix + self, version: 0 },
    { key: lastYieldKey, version: records.get(lastYieldKey)?.version ?? 0, value: request },
  ]
}

/**
 * Whether the agent must exit. Without its site log it cannot see its own fence, so its controllers would block the failover if it
 * leads the cluster or a branch. A guard that challenges but no longer grants shows that the yield was accepted.
 */
export function obstructsFailover(report: GuardReport | undefined, { error }: OwnSiteLog['status']): boolean {
  if (error === undefined || report?.fault?.kind !== 'disk' || !report.contacts) return false
  const { grantedMs, answeredMs } = report.contacts
  return Object.entries(answeredMs).some(([peer, askedMs]) => (grantedMs[peer] ?? 0) - askedMs > suspectAfterMs)
}
