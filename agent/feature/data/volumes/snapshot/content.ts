/** Turns a VolumeSnapshotContent into an entry of its Volume: the part of a CSI driver and its sidecar. Pure. */
import type { ReplicatedVolume, UserSnapshot } from '../../../../../api/object/volume-kind.ts'
import { hasFinalizer, isDeleting, withFinalizer, withoutFinalizer } from '../../../../control/object/meta.ts'
import { contentFinalizer, handleOf, releasedAnnotation, type VolumeSnapshotContent } from './kinds.ts'

export const maxSnapshotsPerVolume = 32

export interface ContentFacts {
  content: VolumeSnapshotContent
  volume?: ReplicatedVolume
  /** Its VolumeSnapshot exists. */
  isBound: boolean
  /** A new volume is being filled from it. */
  isRead: boolean
  hasNode(name: string): boolean
  /** Why the site's log has no room for another snapshot of the volume. */
  logRefusal?(volume: ReplicatedVolume): string | undefined
}

/** The next write. At most one field is set. */
export interface ContentStep {
  update?: VolumeSnapshotContent
  status?: VolumeSnapshotContent['status']
  /** The new list of the Volume. */
  snapshots?: UserSnapshot[]
}

export function nextContentStep({ content, volume, isBound, isRead, hasNode, logRefusal }: ContentFacts): ContentStep {
  const handle = handleOf(content)
  const snapshotHandle = `${handle.volume}/${handle.snapshot}`
  const all = volume?.status.snapshots ?? []
  const entry = all.find(({ name }) => name === handle.snapshot)
  const failed = (message: string) => ({ status: { ...content.status, readyToUse: false, error: { message } } })
  if (isDeleting(content)) {
    if (isBound && !content.metadata?.annotations?.[releasedAnnotation]) return {}
    if (entry && (content.spec.deletionPolicy === 'Delete' || !entry.node))
      return isRead ? {} : { snapshots: all.filter((other) => other !== entry) }
    return hasFinalizer(content, contentFinalizer) ? { update: withoutFinalizer(content, contentFinalizer) } : {}
  }
  if (!hasFinalizer(content, contentFinalizer)) return { update: withFinalizer(content, contentFinalizer) }
  if (!volume || volume.status.purged) return failed(`the volume ${handle.volume} does not exist`)
  if (!entry) {
    if (content.spec.source.snapshotHandle ?? content.status?.snapshotHandle)
      return failed(`the snapshot ${snapshotHandle} does not exist: it was deleted, or lost with its server`)
    if (all.length >= maxSnapshotsPerVolume)
      return failed(`a volume can have at most ${maxSnapshotsPerVolume} snapshots: delete an older one`)
    const refusal = logRefusal?.(volume)
    if (refusal) return failed(refusal)
    return { snapshots: [...all, { name: handle.snapshot }] }
  }
  const { orphaned, ...imported } = entry
  if (orphaned) return { snapshots: all.map((one) => (one === entry ? imported : one)) }
  if (!entry.node) return { status: { readyToUse: false } }
  if (!hasNode(entry.node)) return failed(`the snapshot is on the node ${entry.node}, which has left the cluster`)
  const creationTime = Date.parse(entry.takenAt!) * 1e6
  return { status: { snapshotHandle, readyToUse: true, creationTime, restoreSize: entry.sizeBytes } }
}
