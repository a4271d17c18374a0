/** What fencing reads and writes in the site log. Pure. */
import type { VolumeRecord } from '../../../../../api/object/volume-kind.ts'
import type { Fence } from '../../../../control/object/fencing.ts'
import type { OwnSiteLog, SiteLogClient, SiteLogStatus } from '../../../../framework/state/site-logs.ts'
import type { Hosts } from './lease.ts'

export interface FencingLog {
  own: OwnSiteLog
  client: Pick<SiteLogClient, 'commit'>
}

export const guardPrefix = 'guards/'

/** Under `guards/NODE`: the server's promise to freeze its pods without these hosts. Nobody fences a server that has made none. */
export interface GuardRecord {
  hosts: Hosts
}

export interface FenceRecord extends Fence {
  /** Distinguishes it from an earlier fence of the same server. */
  id: string
  /** The servers that have heard nothing of it for `fencedAfterMs` since they saw this fence. */
  reporters: string[]
}

export interface GuardedPod {
  uid: string
  /** NAMESPACE/NAME */
  name: string
  /** The file that freezes its cgroup. */
  freezer: string
  isOrdinal: boolean
  /** Its `copied` volumes with automatic failover. */
  volumes: string[]
}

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

export const isSoleVoter = ({ voters }: SiteLogStatus, node: string): boolean =>
  voters.length === 1 && voters[0] === node
