/** What commands and the dashboard show of volumes. It is printed as JSON and served by the API: fields are only added. */

import type { CopyPolicy, VolumeMode } from '../../../../../api/object/volume-kind.ts'
import type { Place } from './place.ts'

/** The API group of VolumeReport. */
export const reportGroup = 'storage.skein.local'

export interface CopySummary {
  node: string
  role: 'mirror' | 'copy' | 'retiring'
  /** `incomplete`: the first transfer has not finished. `outdated`: a mirror that lacks acknowledged writes. */
  state: 'current' | 'behind' | 'incomplete' | 'outdated' | 'unknown'
  /** The period whose writes it lacks. If the primary does not respond, it is the loss that a failover would assume. */
  lagSeconds?: number
  /** When its newest snapshot was taken. RFC 3339. */
  takenAt?: string
  transfer?: { sentBytes?: number; percent?: number }
}

interface Claimed {
  /** The name of the PV, or the ID in the trash. */
  name: string
  namespace: string
  pvc: string
}

export interface VolumeSummary extends Claimed {
  storageClass: string
  /** `external`: NFS, a CSI driver, or a PV that an administrator created. */
  mode: VolumeMode | 'local-path' | 'external'
  /** `retained`: its PV was deleted under the reclaim policy Retain. */
  state: 'ready' | 'retained' | 'creating' | 'moving' | 'degraded' | 'unavailable' | 'unknown'
  /** The node on which its pods run, or its file server. */
  primary?: string
  /** Its pods may run on all servers of the site. */
  shared?: true
  movingTo?: string
  epoch?: number
  policy?: CopyPolicy
  /** Why a volume that prefers a mirror has none. */
  notMirrored?: string
  /** The primary may continue without its mirror and without quorum, so a failover needs a person. */
  lacksThirdVote?: true
  sizeBytes: number
  usedBytes?: number
  /** The usage at which the filesystem is full. */
  usableBytes?: number
  /** The disk space that its snapshots take on the primary, outside its size. */
  snapshotBytes?: number
  copies: CopySummary[]
  diverged: { node: string; snapshot: string; keptAt: string }[]
  lastBackup?: string
  problems: string[]
  /** Only in the description of one volume. */
  places?: Place[]
  /** Only in the description of one volume: the volumes in the trash that had a PVC of the same name. */
  deleted?: DeletedSummary[]
}

export interface DeletedSummary extends Claimed {
  mode: VolumeMode | 'local-path'
  nodes: string[]
  /** Distinguishes namespaces that had the same name. */
  namespaceUid?: string
  deletedAt?: string
  remainingMs: number
}

export interface VolumeOverview {
  summaries: VolumeSummary[]
  deleted: DeletedSummary[]
  /** Images that no Volume assigns to their node. Among those of one volume, a higher epoch has newer data. */
  orphanImages: { name: string; node: string; sizeBytes: number; pvc?: string; epoch: number }[]
  silentNodes: string[]
}

export const pvcText = ({ namespace, pvc }: Pick<Claimed, 'namespace' | 'pvc'>): string =>
  pvc ? `${namespace}/${pvc}` : '-'
