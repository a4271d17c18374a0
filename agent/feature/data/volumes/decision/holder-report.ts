import type { LostWrites } from '../../../../../api/object/volume-kind.ts'
import type { PlaceVersion } from '../shared/place.ts'

/** What a node says of an image that it holds. It is asked for when needed and never stored in the log. */
export interface HolderReport {
  volume: string
  node: string
  /** An `orphan` is an image that no Volume names. It is kept until an administrator purges it. */
  role: 'primary' | 'mirror' | 'copy' | 'orphan'
  /** Of an orphan: the PVC that it belonged to, as NAMESPACE/NAME. */
  pvc?: string
  /** Of an orphan without a Volume: it has a primary's data, and not only a copy. */
  wasPrimary?: boolean
  /** The epoch on this node's disk. */
  epoch: number
  capacityBytes: number
  usedBytes?: number
  /** The usage at which the filesystem is full. */
  usableBytes?: number
  snapshotBytes?: number
  /** Of a copy: its newest whole snapshot. Absent until the first has arrived. */
  newest?: PlaceVersion & { takenAtMs: number }
  /**
   * Of a copy: an upper bound of the period whose writes it lacks, up to the last contact with the primary, or up to now if the
   * Volume says that it is behind. Absent if unknown. `loss.ts` estimates the whole loss.
   */
  lagSeconds?: number
  /** Of a copy: since it was last known to be equal to the volume. Absent if silence may mean that the volume is idle. */
  currentAgoMs?: number
  /** For how long this node has seen the primary's host not answer ARP. 0 while it answers. Absent unless this node probes it. */
  primaryQuietMs?: number
  /** This node has just booted, and the other servers may need this much longer. */
  bootWaitMs?: number
  /** Since this node last had a lasting link to the primary. Absent if it has had none since its agent started. */
  primarySilentMs?: number
  /** Of a copy: the volumes that were snapshotted together with it, including itself. Promote them to the same node. */
  set?: string[]
  /** Of the primary: the version from which its data descends. */
  head?: PlaceVersion
  /** The primary serves no pod, because another holder has newer data or may have. `error` says more. */
  isWaiting?: boolean
  /** Of the primary: how far each copy is behind. It is 0 while the volume is unchanged, and absent before the first copy. */
  copies?: { node: string; lagSeconds?: number; error?: string; isStarting?: boolean }[]
  transfers?: { to: string; sentBytes: number; totalBytes?: number }[]
  mirror?: {
    state: 'in-sync' | 'resyncing' | 'disconnected' | 'frozen' | 'split-brain'
    resyncPercent?: number
    /** Of the peer: its own disk says that it may lack acknowledged writes, whatever the Volume says. */
    isBehind?: boolean
    /** Of the peer: it has allowed the primary to continue alone, because there was no third vote. */
    hasWaived?: boolean
    /** Of the primary: why the last exchange with the peer failed. It is also the `error`, unless there is a worse one. */
    pairingError?: string
    /** Of the primary: the regions in which the last weekly check found damage that it could not repair. */
    damagedRegions?: number
    /** Of the primary: the regions that this check repaired from the other image. */
    repairedRegions?: number
  }
  /** Versions that this node wrote while another node was primary. */
  diverged?: { snapshot: string; keptAtMs: number }[]
  /** The loss of a promotion without quorum, until the Volume has it. */
  unstoredLoss?: LostWrites
  /** The Volume names this node as its primary, but the node does not have the data. */
  missing?: boolean
  /** The epoch in which this node last was the primary, if it still has that data. */
  primaryEpoch?: number
  /** The image may have gone back in time, or the cluster has, and it has not been compared with the other holders yet. */
  isUnchecked?: boolean
  /** A scrub that another node asked for has not finished. */
  isVerifying?: boolean
  /** The last scrub found errors that it could not repair. */
  isDamaged?: boolean
  /** Why the node cannot do its part, and what to do. */
  error?: string
}

/** As `df` shows it in a pod. */
export function usageOf(report: HolderReport | undefined): { capacityBytes: number; usedBytes: number } | undefined {
  if (report?.usedBytes === undefined) return undefined
  return { capacityBytes: report.usableBytes ?? report.capacityBytes, usedBytes: report.usedBytes }
}
