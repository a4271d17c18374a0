/**
 * The Volume kind: which node may write a `copied` or `mirrored` volume, and which nodes hold its copies. It is named after
 * its PersistentVolume. It has no status subresource and is changed only by updates with a resourceVersion, so that of two
 * conflicting decisions exactly one is stored. The CRD is installed at first use.
 */
import type { KubernetesObject } from './object.ts'
import type { ResourceRef } from './resource-ref.ts'

/** The provisioner of both StorageClasses, and `spec.csi.driver` of their PersistentVolumes. */
export const volumeDriver = 'volumes.skein.local'

export type VolumeMode = 'copied' | 'mirrored'

/** From the parameters of the StorageClass. */
export interface CopyPolicy {
  everySeconds: number
  /** Asynchronous copies, not counting the primary or a mirror. */
  copies: number
  failover: 'manual' | 'auto'
  /** The author of a `copied` StorageClass wrote `failover: auto`. Read it with `acceptsLoss`. */
  allowsLoss?: boolean
  /** Automatic failover of a `copied` volume is refused if it would lose more than this. */
  maxLossSeconds: number
  /** For each transfer. Absent means the default. */
  rateBytesPerSecond?: number
}

/** The first content of a volume. Absent means empty. */
export type VolumeSource =
  | { kind: 'clone'; volume: string }
  | { kind: 'snapshot'; volume: string; snapshot: string; node?: string }
  | { kind: 'folder'; path: string }
  | { kind: 'btrfs'; volume: string }
  | { kind: 'backup'; volume: string; backup?: string }

export interface VolumeSpec {
  /** Never changes. `modeOf` gives the mode in effect. */
  mode: VolumeMode
  /** Never changes. Absent means btrfs, which release 0.6.0 used. */
  filesystem?: 'ext4'
  /** Of a `copied` volume: a mirror takes the place of its first copy as soon as the servers allow it, and then stays. */
  prefersMirror?: boolean
  /** The PVC asked for access from several nodes when the volume was created. */
  prefersShare?: boolean
  /** Pods use the volume through a file server on its primary. The slot is unique, and gives the port. */
  share?: { slot: number }
  sizeBytes: number
  claim: { namespace: string; name: string; uid: string }
  /** What an undelete needs once the PVC and the PersistentVolume are gone. */
  origin?: { namespaceUid?: string; storageClassName?: string; accessModes?: string[]; mountOptions?: string[] }
  policy: CopyPolicy
  source?: VolumeSource
  /** How much data an ext4 volume gets from its source, if that is known. Only placement reads it. */
  contentBytes?: number
}

/** A planned change of the primary, which loses nothing. */
export interface Handover {
  to: string
  /** Set by the primary once it has stopped all writes for this epoch and `to` has everything on disk. */
  flushed?: boolean
  /** The primary's boot ID, if it is shutting down. It then completes the handover itself, or cancels it when it returns. */
  shutdownOf?: string
}

export interface Mirror {
  peer: string
  /** Only a `current` peer has every acknowledged write. */
  state: 'current' | 'outdated'
  /** Increased by each fencing, so that the write changes the object even if the peer was outdated already. */
  fencings: number
  /** An outdated peer has every write before this time. Absent if unknown. */
  outdatedAt?: string
}

/** Whether a holder could be one half of a mirror now. `in-use`: a Job's pod, which cannot restart, uses the plain image. */
export type MirrorReadiness = 'ready' | 'in-use' | 'no-room' | 'has-snapshots' | 'failed'

/** The data of a VolumeSnapshot. A holder deletes its snapshots that are no longer listed. */
export interface UserSnapshot {
  /** Begins with `user-`. */
  name: string
  /** The node whose image has it. The primary sets this and the other fields when it has taken the snapshot. */
  node?: string
  takenAt?: string
  /** The size of the volume at that time. */
  sizeBytes?: number
  /** It was found on disk after the cluster was restored, and no VolumeSnapshotContent refers to it yet. */
  orphaned?: boolean
}

/** The writes that a failover or a promotion may have lost. */
export interface LostWrites {
  /** The epoch that the failover began. */
  epoch: number
  /** The former primary. Absent if the primary stayed, and the data of the other holders was given up. */
  from?: string
  /** The writes were made between these two times. The start is absent if it is unknown. */
  since?: string
  until: string
  /** How many seconds of writes at most. Absent if unknown. */
  seconds?: number
}

/**
 * The end of a btrfs volume's conversion, during which no pod may mount it. A new epoch ends it, unless it is `done`.
 * `stopping`: the pods are stopping. `stopped`: only the file server may still run. `done`: the data is in the Volume `to`.
 */
export interface VolumeConversion {
  to: string
  stage: 'stopping' | 'stopped' | 'done'
  epoch: number
  /** Another PVC may use the volume again. */
  claimUid: string
}

export interface VolumeState {
  /** Increased with every change of the primary, and when a handover is cancelled. Begins at 1. */
  epoch: number
  primary: string
  /** Set by the first primary when the first content is on disk. From then on a missing image is an error. */
  populated?: boolean
  /** The size that the primary has made available. */
  capacityBytes?: number
  /** The nodes that shall hold an asynchronous copy. */
  copies: string[]
  /** Former holders. Each deletes its image only after every node in `copies` has a whole copy, then removes its name. */
  retiring?: string[]
  /** Copies to which the primary cannot send its changes, and the time from which they may lack writes. */
  behindSince?: Record<string, string>
  mirror?: Mirror
  /** Written by each holder for itself, while a volume that prefers a mirror has none. */
  mirrorReadiness?: Record<string, MirrorReadiness>
  handover?: Handover
  /** The primary of this mirror followed a flushed handover, so it has every write even if it had waived its failover. */
  handedOver?: boolean
  conversion?: VolumeConversion
  /** A volume that has snapshots is not purged. */
  snapshots?: UserSnapshot[]
  /**
   * Set if the primary took over without a handover. `forced`: although a mirror may lack writes, or although the site's log has
   * not fenced the former primary of a `copied` volume.
   */
  promotion?: { from: string; forced?: boolean; podsDeleted?: boolean; accepted?: boolean }
  /** The messages of failovers on a site's branch, whose events are not merged. Main records them as events, and removes them. */
  unreportedFailovers?: string[]
  /** Each entry is a warning, and is removed when that is acknowledged. */
  lostWrites?: LostWrites[]
  /** The last epoch whose primary was chosen by a person or a failover, whatever data the other holders have. */
  confirmedEpoch?: number
  /** The least epoch of the next promotion. A site's log that was given up may have used the epochs below it. */
  epochFloor?: number
  /** Set by the scheduler: a pending pod can run on this node once the volume is there. */
  requested?: { node: string; podUid: string }
  /** The provisioner has not bound a PersistentVolume yet, so no pod has used the volume. */
  provisioning?: boolean
  /** The epoch in which provisioning began again on another node. */
  firstEpoch?: number
  /** When the PersistentVolume was deleted. The holders keep the data in the trash. */
  trashedAt?: string
  /** For how long a leader has run since that `trashedAt`. The trash period counts this, so a wrong date purges nothing. */
  trashAge?: { trashedAt: string; seconds: number }
  /** The trash period is over, or an administrator purged the volume. The holders delete their images. */
  purged?: boolean
}

export interface ReplicatedVolume extends KubernetesObject {
  spec: VolumeSpec
  status: VolumeState
}

export const replicatedVolumes: ResourceRef<ReplicatedVolume> = {
  group: 'skein.local',
  version: 'v1',
  resource: 'volumes',
  kind: 'Volume',
  namespaced: false,
}

/** On a Volume whose status is only a copy of a record in a site's log: a `SiteOwner` as JSON. */
export const siteOwnerAnnotation = 'skein.local/site-log'

/** The only user that may change that annotation, or the status of a Volume that has it. */
export const siteOwnerUser = 'system:skein:site-volumes'

export interface SiteOwner {
  site: string
  generation: number
  /** The version of the record that the status shows. */
  version: number
}

/** The site whose log decides the Volume's status. Undefined if the cluster's store does. */
export function siteOwnerOf({ metadata }: Pick<KubernetesObject, 'metadata'>): SiteOwner | undefined {
  const text = metadata?.annotations?.[siteOwnerAnnotation]
  return text === undefined ? undefined : JSON.parse(text)
}

export const volumeRecordPrefix = 'volumes/'

/** The value under `volumes/NAME` in a site's log. */
export interface VolumeRecord {
  uid: string
  status: VolumeState
  /** Set once the site has given the volume back: the last version that it decided. `status` is outdated from then on. */
  returnedAfter?: number
}

/** On a Node, written by that node: a `VolumeSupport` as JSON. A node without it is never chosen as a holder. */
export const volumeSupportAnnotation = 'skein.local/volume-support'

export interface VolumeSupport {
  modes: VolumeMode[]
  /** Room for further images, including what would give way to them. Rounded down coarsely, so that an idle node does not rewrite it. */
  freeBytes: number
  /** The node holds only images with the other filesystem. Published once the upgrade from release 0.6.0 is confirmed. */
  lacksFilesystem?: 'ext4' | 'btrfs'
  /** The node's `--storage-network`. */
  storageNetwork?: string
  /** The node can mount and serve shared volumes. */
  shares?: boolean
}

/** The mode in effect. A `copied` volume is `mirrored` for as long as its status names a mirror. */
export function modeOf({ spec, status }: { spec: Pick<VolumeSpec, 'mode'>; status: VolumeState }): VolumeMode {
  return status.mirror ? 'mirrored' : spec.mode
}

/** Whether an automatic failover may promote a copy that lacks acknowledged writes. A protected volume never accepts that. */
export function acceptsLoss({
  mode,
  prefersMirror,
  policy,
}: Pick<VolumeSpec, 'mode' | 'prefersMirror' | 'policy'>): boolean {
  return mode === 'copied' && !prefersMirror && policy.failover === 'auto' && policy.allowsLoss === true
}

/** The number of asynchronous copies that the volume shall have now. */
export function wantedCopies({ spec, status }: Pick<ReplicatedVolume, 'spec' | 'status'>): number {
  return spec.mode === 'copied' && status.mirror ? Math.max(0, spec.policy.copies - 1) : spec.policy.copies
}

/** An age from an earlier deletion does not count. */
export const trashAgeSeconds = ({ trashedAt, trashAge }: VolumeState): number =>
  trashAge && trashAge.trashedAt === trashedAt ? trashAge.seconds : 0

export function holdersOf({ primary, mirror, copies }: VolumeState): string[] {
  return [primary, ...(mirror ? [mirror.peer] : []), ...copies]
}

/**
 * The length of one holder's image. An ext4 image is sparse, and has room for a journal even if the PVC is tiny. A btrfs image is
 * allocated in full, with a quarter for snapshots and the filesystem's metadata.
 */
export function imageBytesFor({ sizeBytes, filesystem }: Pick<VolumeSpec, 'sizeBytes' | 'filesystem'>): number {
  const mebibytes = sizeBytes / 2 ** 20
  return (filesystem ? Math.max(16, Math.ceil(mebibytes)) : Math.ceil(mebibytes * 1.25) + 256) * 2 ** 20
}

/** What decides whether a node can hold an image of a volume. */
export type ImageNeeds = Pick<VolumeSpec, 'mode' | 'sizeBytes' | 'filesystem' | 'contentBytes'>

/** The journal and the metadata of an empty ext4 image. */
const emptyImageBytes = 64 * 2 ** 20

/** The free space that a new holder needs. The size of an ext4 volume is a limit, and reserves nothing. */
export function roomBytesFor(needs: Omit<ImageNeeds, 'mode'>): number {
  const usedBytes = Math.ceil((needs.contentBytes ?? 0) / 2 ** 20) * 2 ** 20 + emptyImageBytes
  return Math.min(imageBytesFor(needs), needs.filesystem ? usedBytes : Number.POSITIVE_INFINITY)
}

export function supportsImage(
  support: { modes: readonly VolumeMode[] } & Pick<VolumeSupport, 'lacksFilesystem'>,
  { mode, filesystem }: ImageNeeds,
): boolean {
  return support.modes.includes(mode) && support.lacksFilesystem !== (filesystem ?? 'btrfs')
}

/**
 * On a PVC whose provisioner has refused the scheduler's node: the `filesystem` and `contentBytes` of its volume, as JSON. Without
 * it, the scheduler assumes an empty ext4 volume.
 */
export const imageNeedsAnnotation = 'skein.local/image-needs'

/** The built-in StorageClass with a mirror and automatic failover. It is the default once a site has two servers, and in bound namespaces. */
export const protectedClassName = 'skein-protected'

/** On a `copied` StorageClass, with the value `true`: its volumes get a mirror, and never fail over with a loss. */
export const preferMirrorAnnotation = 'skein.local/prefer-mirror'

/** On a PVC. `true` shares an existing volume between nodes, and `false` keeps a new volume from being shared. */
export const sharedAnnotation = 'skein.local/shared'

/** Whether a PVC asks for access from several nodes. */
export const isForManyNodes = ({ spec }: { spec?: { accessModes?: string[] } }): boolean =>
  spec?.accessModes?.some((mode) => mode.endsWith('Many')) === true
