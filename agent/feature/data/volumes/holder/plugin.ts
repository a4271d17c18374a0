/**
 * The holder runs one reconciler for each volume of which this node has an image, or shall have one. It owns the image's life
 * cycle and its role. Plug-ins move the data: copies, mirrors, first content and snapshots.
 */

import type { ReplicatedVolume, VolumeState } from '../../../../../api/object/volume-kind.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Peers } from '../../../../framework/peer-rpc.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import type { VolumeUser } from '../../../../worker/volume-users.ts'
import type { Image, ImageStore } from '../image/image.ts'
import type { PlaceVersion } from '../shared/place.ts'
import type { StorageNetwork } from '../storage-network/storage-network.ts'
import type { HolderNeeds } from './needs.ts'
import type { HolderReport, HolderReports } from './report.ts'

/** What a Volume asks of this node. */
export type Role = 'primary' | 'mirror' | 'copy' | 'retiring' | 'orphan'

export interface HeldVolume {
  readonly name: string
  /** The newest version that this node has seen. */
  readonly volume: ReplicatedVolume
  readonly role: Role
  /** Do not keep it: a full resend replaces it. */
  readonly image: Image
  /** This node is the primary of the Volume's epoch, also on disk, and `data` is mounted. */
  readonly isPrimary: boolean
  /** Set while a handover has stopped all writes. The value differs each time that writes are stopped. */
  readonly seal: string | undefined
  readonly log: Logger
  /**
   * Reads the Volume and updates it with its resourceVersion, again after a conflict. `change` returns undefined to write
   * nothing. Resolves to the stored Volume, and rejects without quorum.
   */
  update(change: (state: VolumeState, volume: ReplicatedVolume) => VolumeState | undefined): Promise<ReplicatedVolume>
  users(): VolumeUser[]
  /** Kills the processes of the pods that use the volume, and removes their mounts of it. */
  killUsers(): Promise<void>
  /** Runs `work` while the reconciler does not run. Keep it short, and never call it from a hook, which would deadlock. */
  exclusively<T>(work: () => Promise<T>): Promise<T>
  /** Records an event on the PVC. */
  event(type: 'Normal' | 'Warning', reason: string, message: string): void
  /** Only from a hook or `exclusively`, and after the pods are gone. */
  unmount(): Promise<void>
  /** Stops all hooks, and deletes the image or keeps it as an orphan. Only from a hook or `exclusively`. */
  giveUp(how: 'remove' | 'setAside'): Promise<void>
  wake(): void
}

/** The mirror below the filesystem, on the primary and the standby. All calls are idempotent. */
export interface BlockLayer {
  /** The image has the volume's data, also after a power cut. */
  readonly isComplete: boolean
  readonly isConnected: boolean
  /** From `distrust` until this node is promoted or resynchronized. */
  readonly isDistrusted: boolean
  /** Whether the image may have acknowledged writes that the primary lacks. It is `possible` once a person has chosen other data. */
  divergence(): Promise<'none' | 'possible' | 'wrote-alone'>
  /** Called first if this node alone has lost its log, so its disk may be an older copy. */
  distrust(): Promise<void>
  /** Makes the next `lead` of a distrusted primary pass the volume to its standby. */
  giveWay(): Promise<void>
  /** Called in every run on the primary. If the mirror has stopped, it kills the pods and unmounts first. */
  lead(): Promise<void>
  /** Called after `lead`. Returns the writable device at the image's size, or throws why not. */
  attach(): Promise<string>
  /** Called in every run on the standby, after unmounting. */
  follow(): Promise<void>
  /** Called before a deposed primary's pods are killed. Must make frozen I/O fail. */
  abort(): Promise<void>
  /** Called before the unmounted image is closed or deleted. */
  down(): Promise<void>
  /** Turns the unmounted image into a plain one. A primary first records its standby as outdated, or throws. */
  remove(): Promise<void>
}

/**
 * One plug-in's part in one volume. The reconciler calls the hooks one at a time, so transfers belong in the background. What a
 * hook throws becomes the report's `error`, and the run is repeated.
 */
export interface VolumeHooks {
  layer?: BlockLayer
  /** Called at once after each change of the Volume, even while the reconciler is blocked. */
  volumeChanged?(): void
  /**
   * Creates `data` from `spec.source` with `image.createData`. May take hours, and starts anew after a failure. The signal is
   * aborted when the Volume is purged or gets another primary, or the agent stops.
   */
  populate?(signal: AbortSignal): Promise<void>
  /** A copy becomes the primary: stop receiving, and name the newest whole snapshot, from which `data` is created. */
  promoteFrom?(): Promise<string | undefined>
  /**
   * A former primary still has `data`, and its pods are gone. Keep what no other node has, and call `image.deleteData()`.
   * `record.primaryEpoch` and `record.sealedAt` say how it was written. Not called while the image is below a mirror.
   */
  demoted?(): Promise<void>
  /** Called last in every run: after each change of the Volume or of its users, `wake`, or the returned delay. */
  reconcile?(): Requeue | Promise<Requeue>
  /** Asked while `seal` is set. Once a plug-in says that `to` has everything on disk, the holder sets `handover.flushed`. */
  isFlushed?(to: string): boolean
  /** Called when this plug-in's `isFlushed` is true, while the holder stores that. The handover does not wait for it. */
  handingOver?(): void
  report?(): Partial<HolderReport> | Promise<Partial<HolderReport>>
  /** The version from which `data` descends, or from which it would be created. The image is mounted. */
  version?(): Promise<PlaceVersion>
  /** Starts to verify the image in the background. Until that has ended, the report has `isVerifying`. */
  verify?(): void
  /** A retiring node keeps its image while a plug-in returns false. */
  mayRetire?(): boolean
  /** Called before the image is unmounted. Ends the programs that have files open in it. */
  release?(): Promise<void>
  /** See `Holders.force`. Called outside the reconciler. */
  force?(): Promise<{ epoch: number }>
  /** Resolves when these copies have the present data, or cannot be reached. Called outside the reconciler. */
  copyNow?(nodes: string[], signal: AbortSignal): Promise<void>
  /** The machine is shutting down, and its pods have stopped. Called outside the reconciler. */
  shutDown?(): Promise<void>
  /** That shutdown was cancelled. */
  resume?(): void
  /** Ends background work, before the image is deleted or the agent stops. Mounts and devices stay. */
  stop?(): Promise<void>
}

export interface HolderContext {
  nodeName: string
  peers: Peers
  images: ImageStore
  reports: HolderReports
  log: Logger
  /** What earlier features provide. */
  node: HolderNeeds
  /** Only volumes that have both a Volume and an image on this node. */
  held(volume: string): HeldVolume | undefined
  allHeld(): HeldVolume[]
  /** Unmounts an image that no Volume assigns to this node, and closes its mirror. Throws while a pod uses it. */
  releaseOrphan(image: Image): Promise<void>
  siteOf(node: string): string | undefined
  /** See `HolderParts.canMirror`. */
  canMirror(): boolean
  storageNetwork?: StorageNetwork
  /** This node's pods that have a shared volume mounted. */
  shareClients?(): Pod[]
  /** Any Volume of the cluster, from the local cache. */
  volume(name: string): ReplicatedVolume | undefined
}

export interface HolderPlugin {
  /** Called once for each volume, whatever its mode and role, as soon as its image is allocated. */
  hold(held: HeldVolume): VolumeHooks
  /** Called before an image that has no Volume is unmounted and deleted. */
  releaseOrphan?(image: Image): Promise<void>
  stop?(): Promise<void>
}

/** Called once on each node, when the cluster has its first Volume. The place to serve peer calls. */
export type StartPlugin = (context: HolderContext) => HolderPlugin | Promise<HolderPlugin>
