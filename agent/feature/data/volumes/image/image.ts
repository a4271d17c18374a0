/**
 * A volume on one node: a fully allocated file with its own btrfs. The filesystem's top level has the writable subvolume `data`
 * (only on a primary or a former primary), read-only subvolumes in `snapshots/`, and unfinished ones in `incoming/`.
 */
import type { VolumeMode, VolumeSpec } from '../../../../../api/object/volume-kind.ts'

/** Stored beside the image file, and always written durably before the change that it announces. */
export interface ImageRecord {
  /** 2 once the mirror process has had the image. Release 0.6.0 would put DRBD on it, and refuses this format. */
  format: 1 | 2
  volume: string
  mode: VolumeMode
  filesystem?: VolumeSpec['filesystem']
  claim: VolumeSpec['claim']
  /** The claim's size, for which the file is allocated. */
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
  /** `shelve` has finished. */
  isTrimmed?: boolean
  /** Whether the file has a filesystem. */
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
  path: string
  uuid: string
  /** Set if `btrfs receive` completed it: the UUID of the original. */
  receivedUuid?: string
  /** When it was created on this node. */
  createdAtMs: number
}

export interface ImageUsage {
  /** Of `data`, or of the whole filesystem if there is no `data`. */
  usedBytes: number
  /** What the filesystem has left for data and snapshots together. */
  freeBytes: number
}

/** Everything from `hasData` on needs the image to be mounted. Changes are on disk when their promises resolve, except where noted. */
export interface Image {
  readonly record: Readonly<ImageRecord>
  /** On the host's filesystem, and deleted with the image. Plug-ins may keep files here. */
  readonly directory: string
  readonly dataPath: string
  /** For subvolumes that are being received or filled. */
  readonly incomingPath: string
  readonly isMounted: boolean
  /** `mount` has finished in this process. Until then `hasData` is false, even if the kernel lists the mount. */
  readonly isOpen: boolean
  /** Why a mounted image no longer stores writes. Does not touch the image's filesystem, which may be frozen. */
  fault(): string | undefined
  /** Merges `notes` by key. Rejects a lower epoch. */
  note(change: Partial<Omit<ImageRecord, 'volume'>>): Promise<void>
  /** Returns the loop device, which is reused if it exists. */
  attach(): Promise<string>
  /** Mounts the loop device or a `device` above it, after mkfs unless `record.isFormatted`. Adopts an existing mount. */
  mount(device?: string): Promise<void>
  unmount(): Promise<void>
  /** Unmounts, and detaches the loop devices of all files in `directory`. */
  close(): Promise<void>
  /** Returns the filesystem's unused space to the host, and closes the image. Not for an image below a mirror. */
  shelve(): Promise<void>
  /** Allocates the whole file of a shelved image again, or rejects. `attach` does this too. */
  reserve(): Promise<void>
  /** The file's length, and the space that it takes on the host. */
  diskUsage(): Promise<{ fileBytes: number; allocatedBytes: number }>
  /** Grows the file and the loop device for a claim of this size. Never shrinks. */
  allocate(sizeBytes: number): Promise<void>
  /** Grows the filesystem to its device, and limits `data` to this size. Does nothing and returns false if the device is too small. */
  resize(sizeBytes: number): Promise<boolean>

  hasData(): boolean
  /** Creates `data` atomically: empty, from the named snapshot, or filled by a function. Rejects if it exists. */
  createData(content?: string | ((directory: string) => Promise<void>)): Promise<void>
  deleteData(): Promise<void>
  /** Oldest first. */
  snapshots(): Promise<Snapshot[]>
  /** A read-only snapshot of `data`. Returns the existing one if the name is taken. */
  snapshot(name: string): Promise<Snapshot>
  /** Does nothing if there is no such snapshot. */
  deleteSnapshot(name: string): Promise<void>
  /** Whether `data` may differ from a snapshot that was taken of it, or from which it was created. Writes nothing if idle. */
  hasChangedSince(name: string): Promise<boolean>
  /** False if `data` certainly contains no other subvolume. */
  mayHaveNestedSubvolume(): Promise<boolean>
  /** Moves a completely received subvolume from `incoming/` to `snapshots/`. Rejects an incomplete one. */
  acceptIncoming(name: string): Promise<void>
  clearIncoming(): Promise<void>
  usage(): Promise<ImageUsage>

  // Cheaper variants for versions, which count only while a ledger lists them.

  /** Like `snapshot`, for a name that is not taken. */
  takeVersion(name: string): Promise<void>
  /** Like `acceptIncoming`, but a failure may leave a damaged snapshot, and a power cut may leave the subvolume in `incoming/` too. */
  acceptVersion(name: string): Promise<void>
  /** Like `deleteSnapshot`, but a power cut may undo it. */
  discardVersion(name: string): Promise<void>
}

export type NewImage = Pick<
  ImageRecord,
  'volume' | 'mode' | 'claim' | 'sizeBytes' | 'epoch' | 'isLayered' | 'isNewMirror'
>

export interface ImageStore {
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
  /** The command line that runs the bundled `btrfs` with these arguments. */
  btrfsCommand(...args: string[]): Promise<string[]>
  /** The same for `btrfstune`. */
  tuneCommand(...args: string[]): Promise<string[]>
}
