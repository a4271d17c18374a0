/** A volume on one node: its blocks, its snapshots, and on a primary or a former primary its writable `data`. */
import type { VolumeMode, VolumeSpec } from '../../../../../api/object/volume-kind.ts'
import type { MirrorControl, VolumeStatus } from '../../../../../mesh/mirror/service/control.ts'
import type { FilesystemPrograms } from '../../../../payload/filesystem-programs.ts'

export interface ImageHost {
  programs(): Promise<FilesystemPrograms>
  mirrorProcess: {
    readonly volumes: Readonly<Record<string, VolumeStatus>>
    /** Called with a volume whose status has changed, also because the process has died. */
    onChange: (volume: string) => void
    /** Undefined if no process runs. */
    attach(): Promise<MirrorControl | undefined>
    /** Starts the process if it does not run. */
    start(): Promise<MirrorControl>
    /** Leaves the process running, unless it is idle. */
    stop(): Promise<void>
  }
}

/** Stored beside the image file, and always written durably before the change that it announces. */
export interface ImageRecord {
  /** 3 for ext4. 2 for btrfs once the mirror process has had the image. Release 0.6.0 refuses both. */
  format: 1 | 2 | 3
  volume: string
  mode: VolumeMode
  filesystem?: VolumeSpec['filesystem']
  claim: VolumeSpec['claim']
  /** The claim's size, for which the file has its length. */
  sizeBytes: number
  /** The highest epoch that this image has seen. It never decreases. */
  epoch: number
  /** The last epoch in which this node saw the volume populated, and its primary. Corrects a Volume that was restored. */
  term?: { epoch: number; primary: string }
  /** The epoch in which this node was last allowed to write `data`. */
  primaryEpoch?: number
  /** Writes were stopped for a handover in `primaryEpoch`, at this resourceVersion of the Volume. */
  sealedAt?: string
  /** The `HolderParts.timeline` with whose Volume this image was last compared. */
  timeline?: string
  /** The `HolderParts.logId` that this image has last seen. */
  logId?: string
  /** The Volume's epoch when `logId` changed. Set until the image has been compared with the other holders. */
  uncheckedEpoch?: number
  /** As in the Volume of that timeline. */
  trashedAt?: string
  /** The Volume's list of snapshots may be older than the image, so no snapshot may be deleted yet. */
  hasUncheckedSnapshots?: boolean
  /** The file may lack its reservation, because the volume is or was in the trash. */
  isShelved?: boolean
  /** Release 0.6.0 has finished punching the holes. */
  isTrimmed?: boolean
  /** Whether the image has been mounted. A btrfs has been created before that. */
  isFormatted?: boolean
  /** The file is below a mirror, and must not be mounted directly. */
  isLayered?: boolean
  /** The mirror of a `copied` volume, until its first resync has finished. */
  isNewMirror?: boolean
  /** The volume whose copy this was. It is set aside until that volume's new mirror is complete. */
  keptFor?: string
  /** The image is still being allocated or filled. The next start deletes it. */
  isUnfinished?: boolean
  /** Durable state of the plug-ins, by their names. */
  notes?: Record<string, unknown>
}

export interface Snapshot {
  name: string
  /** When it was created on this node. */
  createdAtMs: number
}

export const isDiverged = ({ name }: { name: string }): boolean => name.startsWith('diverged')
export const isUserSnapshot = ({ name }: { name: string }): boolean => name.startsWith('user-')

/** A snapshot's files, in a folder that is named after it. */
export type SnapshotFolder = AsyncDisposable & { path: string }

/** A stream is identified by its snapshot and the parent against which it is incremental. */
export interface StreamId {
  name: string
  parent?: string
}

export interface DiskUsage {
  fileBytes: number
  /** The space that the image takes on the host, including `snapshotBytes` and the mirror's metadata. */
  allocatedBytes: number
  snapshotBytes?: number
}

export interface ImageUsage {
  /** Of `data`, or of the whole image if there is no `data`. */
  usedBytes: number
  /** The usage at which `data` is full, if that is less than the claim's size. */
  usableBytes?: number
  /** The space that snapshots take outside the claim's size. */
  snapshotBytes?: number
  /** What is left for further snapshots. */
  spareBytes: number
}

/**
 * Snapshots hold on to overwritten data. At `low` the primary drops the bases of absent copies and sends early. At `critical` it
 * drops all versions, because a full resend is better than a pod that cannot write.
 */
export type Room = 'enough' | 'low' | 'critical'

/** Everything from `hasData` on needs the image to be mounted. Changes are on disk when their promises resolve, except where noted. */
export interface Image {
  readonly record: Readonly<ImageRecord>
  /** On the host's filesystem, and deleted with the image. Plug-ins may keep files here. */
  readonly directory: string
  readonly dataPath: string
  readonly isMounted: boolean
  /** `mount` has finished in this process. Until then `hasData` is false, even if the kernel lists the mount. */
  readonly isOpen: boolean
  /** Writes wait for room on the host's disk. */
  readonly isDiskFull?: boolean
  /** The filesystem is smaller than the image, and this host cannot grow it while it is mounted. */
  readonly growsAtNextMount?: boolean
  /** Why a mounted image no longer stores writes. Does not touch the image's filesystem, which may be frozen. */
  fault(): string | undefined
  /** Whether an image without a mirror has lost its device, so that it only returns errors until it is mounted again. */
  hasFailed?(): Promise<boolean>
  /** Makes the held and later I/O of an image without a mirror fail. */
  abort?(): Promise<void>
  /** Merges `notes` by key. Rejects a lower epoch. */
  note(change: Partial<ImageRecord>): Promise<void>
  /** Mounts the image, or the `device` of a mirror above it. Adopts an existing mount. */
  mount(device?: string): Promise<void>
  unmount(): Promise<void>
  /** Unmounts, and detaches the image's own loop device. */
  close(): Promise<void>
  /** Allocates the whole file of a shelved btrfs image again, or rejects. `mount` does this too. */
  reserve?(): Promise<void>
  diskUsage(): Promise<DiskUsage>
  /** Grows the file for a claim of this size. Never shrinks. */
  allocate(sizeBytes: number): Promise<void>
  /** Grows the filesystem to this size, which is allocated. Returns false if that has to wait. */
  resize(sizeBytes: number): Promise<boolean>

  hasData(): boolean
  /** Creates `data` atomically: empty, from the named snapshot, or filled by a function. Rejects if it exists. */
  createData(content?: string | ((directory: string) => Promise<void>)): Promise<void>
  deleteData(): Promise<void>
  /** Oldest first. */
  snapshots(): Promise<Snapshot[]>
  /** Cheaper than `snapshots`. */
  snapshotNames(): Promise<string[]>
  /** Takes a snapshot of `data`, or of the snapshot `sameAs`. Does nothing if the name is taken. */
  snapshot(name: string, sameAs?: string): Promise<void>
  /** Does nothing if there is no such snapshot. */
  deleteSnapshot(name: string): Promise<void>
  openSnapshot(name: string): Promise<SnapshotFolder>
  /** Whether `data` may differ from a snapshot that was taken of it, or from which it was created. Writes nothing if idle. */
  hasChangedSince(name: string): Promise<boolean>
  haveSameFiles(snapshots: Required<StreamId>): Promise<boolean>
  /** Gives the same bytes each time. Only an image of the same filesystem can receive them. */
  send(id: StreamId, signal?: AbortSignal): AsyncGenerator<Uint8Array>
  /** For an image without `data`. No snapshot changes, and a power cut may undo it. */
  receive(id: StreamId, stream: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void>
  /** Makes what was received last a snapshot. Rejects if it is incomplete. */
  acceptIncoming(name: string): Promise<void>
  clearIncoming(): Promise<void>
  /** One text that a mirror has too, and that no snapshot or stream contains. */
  readLedger(): Promise<string | undefined>
  writeLedger(text: string): Promise<void>
  usage(): Promise<ImageUsage>
  room(): Promise<Room>
  /** Reads the data, and compares it with its checksums. */
  findsDamage(signal: AbortSignal): Promise<boolean>
}

export type NewImage = Pick<
  ImageRecord,
  'volume' | 'mode' | 'filesystem' | 'claim' | 'sizeBytes' | 'epoch' | 'isLayered' | 'isNewMirror'
>

export interface ImageStore {
  readonly host: ImageHost
  /** False if the disk is absent. The store then has no images, and creates none. */
  readonly isAvailable: boolean
  list(): Image[]
  get(volume: string): Image | undefined
  /** Allocates an image without mounting it. Rejects if the volume has one, or the disk lacks room. */
  create(image: NewImage): Promise<Image>
  remove(volume: string): Promise<void>
  /** Closes the image and keeps it as an orphan under another name, so that the volume can get a new image. */
  setAside(volume: string): Promise<void>
  /** Undoes `setAside`. Rejects if the volume has an image. */
  putBack(orphan: string, volume: string): Promise<void>
  /** The images whose records cannot be read, with the reasons, by volume. Only `remove` touches them. */
  readonly unreadable: ReadonlyMap<string, string>
  /**
   * For a full resend: calls `fill` with a second, mounted image, which then atomically takes the place of the first. If `fill`
   * rejects, the first stays. If the first has `data`, a `diverged...` snapshot, or a `user-...` snapshot
   * that the second lacks, it is kept as an orphan. The second starts with the notes of the first.
   */
  replace(volume: string, fill: (second: Image) => Promise<void>): Promise<Image>
}
