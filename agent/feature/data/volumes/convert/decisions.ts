/** The decisions of a conversion. Pure. */
import { timestamp } from '../../../../../api/object/time.ts'
import {
  type ReplicatedVolume,
  siteOwnerAnnotation,
  type VolumeConversion,
  type VolumeSpec,
  type VolumeState,
  volumeDriver,
} from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting } from '../../../../control/object/meta.ts'
import { persistentVolumeFor } from '../control/objects.ts'

export interface Usage {
  bytes: number
  files: number
}

const mebibyte = 2 ** 20
/** A smaller ext4 has four times as many inodes, and its journal takes a larger share. */
const smallBytes = 512 * mebibyte

/** The least size from `sizeBytes` on that holds the data beside ext4's journal and inodes, and leaves its pods some room. */
function leastSize({ bytes, files }: Usage, sizeBytes: number): number {
  const small = Math.max(sizeBytes, bytes / 0.75, (files * 4096) / 0.9)
  const large = Math.max(sizeBytes, smallBytes, bytes / 0.9, (files * 16384) / 0.9)
  const least = small <= smallBytes - mebibyte ? small : large
  return least === sizeBytes ? least : Math.ceil(least / mebibyte) * mebibyte
}

/** A folder's size was never enforced, so its volume gets room for twice the data. */
export function defaultSize(requestedBytes: number, { bytes, files }: Usage): number {
  const doubled = Math.ceil((2 * bytes) / mebibyte) * mebibyte
  return leastSize({ bytes, files: 2 * files }, Math.max(requestedBytes, doubled))
}

export function checkFit(usage: Usage, sizeBytes: number): void {
  if (leastSize(usage, sizeBytes) === sizeBytes) return
  const [used, size, advised] = [usage.bytes, sizeBytes, defaultSize(sizeBytes, usage)].map(
    (bytes) => `${Math.ceil(bytes / mebibyte)}Mi`,
  )
  throw new Error(
    `the PVC holds ${used} in ${usage.files} files, which is too much for a volume of ${size}: add --size ${advised}`,
  )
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
export function converted(
  bound: PersistentVolume,
  volume: ReplicatedVolume,
  storageClassName = volume.spec.origin?.storageClassName,
): PersistentVolume {
  const { metadata = {}, spec: { csi, capacity } = {} } = persistentVolumeFor({}, volume)
  const { local: _local, nodeAffinity: _affinity, ...kept } = bound.spec!
  return {
    ...bound,
    metadata: {
      ...bound.metadata,
      annotations: { ...bound.metadata?.annotations, ...metadata.annotations },
      finalizers: [...new Set([...(bound.metadata?.finalizers ?? []), ...(metadata.finalizers ?? [])])],
    },
    spec: { ...kept, csi, capacity, storageClassName },
  }
}

/** The same for each attempt, so that two conversions of one volume exclude each other. */
export const successorName = ({ metadata, spec }: ReplicatedVolume): string =>
  `pvc-${Bun.randomUUIDv5(`${metadata!.name}/${spec.claim.uid}`, 'url')}`

/**
 * The ext4 volume that replaces a btrfs volume. It gets the PVC's UID only with its PV, because the volumes of a PVC's pods
 * move and fail over together.
 */
export function successorOf(
  old: ReplicatedVolume,
  sizes: Pick<VolumeSpec, 'sizeBytes' | 'contentBytes'>,
  shareSlot: number | undefined,
): ReplicatedVolume {
  const { apiVersion, kind, metadata, spec, status } = old
  const { [siteOwnerAnnotation]: _, ...annotations } = metadata!.annotations ?? {}
  return {
    apiVersion,
    kind,
    metadata: { name: successorName(old), labels: metadata!.labels ?? {}, annotations },
    spec: {
      ...spec,
      filesystem: 'ext4',
      ...sizes,
      claim: { ...spec.claim, uid: '' },
      source: { kind: 'btrfs', volume: metadata!.name! },
      ...(spec.share && { share: { slot: shareSlot! } }),
    },
    status: { epoch: 1, primary: status.primary, copies: [], provisioning: true },
  }
}

/** The btrfs volume's state in the next stage. Undefined if another node may have written it since the conversion began, or soon will. */
export function withStage(state: VolumeState, next: VolumeConversion): VolumeState | undefined {
  const { conversion, epoch, handover, trashedAt } = state
  const before = { stopping: undefined, stopped: 'stopping', done: 'stopped' }[next.stage]
  if (epoch !== next.epoch || handover || trashedAt) return undefined
  return before && !Bun.deepEquals(conversion, { ...next, stage: before }) ? undefined : { ...state, conversion: next }
}

/** The successor's PV has the class, the reclaim policy and the record of backups of the PV that it replaces. */
export function successorPv({ metadata, spec }: PersistentVolume, volume: ReplicatedVolume): PersistentVolume {
  const { labels = {}, annotations = {} } = metadata!
  return converted(
    { metadata: { name: volume.metadata!.name, labels, annotations }, spec },
    volume,
    spec!.storageClassName,
  )
}
