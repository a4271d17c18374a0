/** The decisions of a conversion. Pure. */
import { timestamp } from '../../../../../api/object/time.ts'
import {
  imageBytesFor,
  type ReplicatedVolume,
  type VolumeState,
  volumeDriver,
} from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting } from '../../../../control/object/meta.ts'
import { persistentVolumeFor } from '../control/objects.ts'

/** A full volume would be of no use to its pods, and btrfs counts its metadata too. */
const maxFill = 0.95

export function checkFit(usedBytes: number, sizeBytes: number): void {
  if (usedBytes <= sizeBytes * maxFill) return
  const [used, size, advised] = [usedBytes, sizeBytes, usedBytes * 2.5].map(
    (bytes) => `${Math.ceil(bytes / 2 ** 20)}Mi`,
  )
  throw new Error(`the folder holds ${used}, which is too much for a volume of ${size}: add --size ${advised} or more`)
}

/**
 * A folder's size was never enforced, and a database on btrfs needs twice the size of its data. The volume grows to that, unless
 * this would cost it a node for a copy.
 * @param freeBytes the room on each node
 */
export function defaultSize(requestedBytes: number, usedBytes: number, freeBytes: readonly number[]): number {
  const wantedBytes = Math.ceil((2 * usedBytes) / 2 ** 20) * 2 ** 20
  const placesFor = (sizeBytes: number) => freeBytes.filter((free) => free >= imageBytesFor({ sizeBytes })).length
  if (2 * usedBytes <= requestedBytes) return requestedBytes
  const mustGrow = usedBytes > requestedBytes * maxFill
  return mustGrow || placesFor(wantedBytes) === placesFor(requestedBytes) ? wantedBytes : requestedBytes
}

export function cancelled(state: VolumeState, nowMs: number): VolumeState {
  return { ...state, trashedAt: timestamp(nowMs), purged: true }
}

/** What follows while the fence is up. All but `wait` end by removing the fence. */
export function lastStep(
  { spec, status }: ReplicatedVolume,
  bound: PersistentVolume | undefined,
): 'wait' | 'replace' | 'trash' | 'cancel' | 'release' {
  if (bound?.spec?.csi?.driver === volumeDriver) return 'trash'
  // A missing PV may have been replaced before its deletion, so the image must stay.
  if (!bound || status.purged) return 'release'
  if (
    status.trashedAt ||
    bound.status?.phase !== 'Bound' ||
    isDeleting(bound) ||
    bound.spec?.claimRef?.uid !== spec.claim.uid
  )
    return 'cancel'
  return status.populated ? 'replace' : 'wait'
}

/** The PV keeps its UID, its reclaim policy and its record of backups. */
export function converted(bound: PersistentVolume, volume: ReplicatedVolume): PersistentVolume {
  const { metadata = {}, spec: { csi, capacity } = {} } = persistentVolumeFor({}, volume)
  const { local: _local, nodeAffinity: _affinity, ...kept } = bound.spec!
  return {
    ...bound,
    metadata: {
      ...bound.metadata,
      annotations: { ...bound.metadata?.annotations, ...metadata.annotations },
      finalizers: [...new Set([...(bound.metadata?.finalizers ?? []), ...(metadata.finalizers ?? [])])],
    },
    spec: { ...kept, csi, capacity, storageClassName: volume.spec.origin?.storageClassName },
  }
}
