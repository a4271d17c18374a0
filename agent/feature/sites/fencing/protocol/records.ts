/** What fencing reads and writes in the site log. Pure. */
import type { VolumeRecord } from '../../../../../api/object/volume-kind.ts'
import { type Fence, fencePrefix } from '../../../../control/object/fencing.ts'
import type { OwnSiteLog, RecordChange, SiteLogClient, SiteLogStatus } from '../../../../framework/state/site-logs.ts'
import type { Hosts } from './lease.ts'

export interface FencingLog {
  own: OwnSiteLog
  client: Pick<SiteLogClient, 'commit'>
}

export const guardPrefix = 'guards/'

/** Under `guards/NODE`: the server's promise to freeze its pods without these hosts. Nobody fences a server that has made none. */
export interface GuardRecord {
  hosts: Hosts
  /** Present if only grants and confirmations extend its lease: the silence after which its fence is complete. */
  waitMs?: number | undefined
  /**
   * Its watchdog resets it `resetHostAfterMs` after its lease has expired. `waitMs` is then 1 ms longer, so that comparing the
   * waits also finds a change of this promise.
   */
  resetsHost?: true | undefined
}

export interface FenceRecord extends Fence {
  id: string
  /** The servers that have heard nothing of it for the whole wait. */
  reporters: string[]
  /** The same for `leaseEndedAfterMs`. */
  leaseReporters?: string[]
  /** The servers that, after seeing this fence, had no message of the site log from it for `suspectAfterMs`. */
  unheardBy?: string[]
}

export interface GuardedPod {
  uid: string
  /** NAMESPACE/NAME */
  name: string
  /** The file that freezes its cgroup. */
  freezer: string
  isOrdinal: boolean
  /** Its CronJob has `concurrencyPolicy: Forbid`. */
  isExclusiveJob?: boolean
  /** Its `copied` volumes with automatic failover. */
  volumes: string[]
  /** See `externalVolumesOf`. A freeze does not stop the kernel's writes to such a volume. */
  hasExternalVolumes?: true
}

export const isExternal = (pod: GuardedPod): boolean => pod.hasExternalVolumes === true

export const promisesReset = (node: string, records: OwnSiteLog['records']): true | undefined =>
  records.get<GuardRecord>(guardPrefix + node)?.value.resetsHost

/** Whether the pod's ordinal or one of its volumes now belongs elsewhere. */
export function isReplaced(pod: GuardedPod, self: string, records: OwnSiteLog['records']): boolean {
  const ordinal = pod.isOrdinal ? records.get<{ uid: string; node: string }>(`pods/${pod.name}`)?.value : undefined
  if (ordinal && (ordinal.uid !== pod.uid || ordinal.node !== self)) return true
  const primaryOf = (name: string): string => {
    const record = records.get<VolumeRecord>(`volumes/${name}`)?.value
    // The volume may have moved since the site gave it back to main.
    return record && record.returnedAfter === undefined ? record.status.primary : self
  }
  return pod.volumes.some((name) => primaryOf(name) !== self)
}

/** The keys of the records that give the pod its right to run. */
export function recordKeysOf({ name, isOrdinal, isExclusiveJob, volumes }: GuardedPod): string[] {
  return [...(isOrdinal || isExclusiveJob ? [`pods/${name}`] : []), ...volumes.map((volume) => `volumes/${volume}`)]
}

/** Whether the log can no longer tell if the pod was replaced, as after its namespace was unbound. */
export function isForgotten(pod: GuardedPod, records: OwnSiteLog['records']): boolean {
  return recordKeysOf(pod).some((key) => {
    const record = records.get<Partial<VolumeRecord>>(key)
    return !record || record.value.returnedAfter !== undefined
  })
}

/** Deletes the guards and fences of removed servers. They stay while a pod or a volume may need the fence to move. */
export function removalsOf({ records, status }: OwnSiteLog, isRemoved: (node: string) => boolean): RecordChange[] {
  const isNeeded = (node: string): boolean =>
    status.voters.includes(node) ||
    records.list<{ node: string }>('pods/').some(({ value }) => value.node === node) ||
    records
      .list<VolumeRecord>('volumes/')
      .some(({ value }) => value.status.primary === node && value.returnedAfter === undefined)
  const prefixes = [guardPrefix, fencePrefix]
  const known = new Set(prefixes.flatMap((prefix) => records.list(prefix).map(({ key }) => key.slice(prefix.length))))
  return [...known]
    .filter((node) => isRemoved(node) && !isNeeded(node))
    .flatMap((node) => prefixes.map((prefix) => prefix + node))
    .map((key) => ({ key, version: records.get(key)?.version ?? 0, value: null }))
}

export const hasOpenFence = (records: OwnSiteLog['records']): boolean =>
  records.list<Fence>(fencePrefix).some(({ value }) => !value.isComplete)

export const isSoleVoter = ({ voters }: SiteLogStatus, node: string): boolean =>
  voters.length === 1 && voters[0] === node
