import { existsSync, readFileSync, statSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { imageBytesFor } from '../../../../../api/object/volume-kind.ts'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import type { VolumeFiles } from '../../../../../mesh/mirror/service/control.ts'
import { combinedBytes } from '../../../../../mesh/mirror/snapshots/areas.ts'
import type { DiskUsage, ImageHost, ImageRecord } from './image.ts'
import { writeRecord } from './record.ts'

export const imageFileIn = (directory: string): string => join(directory, 'image')

/** The FUSE file below a loop device. */
export const deviceFileIn = (directory: string): string => join(directory, 'mirror-device')

/** The mirror process's metadata of an image without a mirror. */
export const aloneFileIn = (directory: string): string => join(directory, 'alone')

/** The files that the mirror process opens for a mirror. */
export const filesOf = ({ directory, record }: Pick<ImageFile, 'directory' | 'record'>): VolumeFiles => ({
  image: imageFileIn(directory),
  metadata: join(directory, 'mirror'),
  ...(record.filesystem && { store: join(directory, 'snapshots') }),
})

/** The size of the address space that the mirror process has for these files. */
export const mirroredBytesFor = (record: Pick<ImageRecord, 'sizeBytes' | 'filesystem'>): number =>
  record.filesystem ? combinedBytes(imageBytesFor(record)) : imageBytesFor(record)

/** Names of volumes and snapshots become paths, and some come from other nodes. */
export function checkedName(name: string): string {
  if (/^\w[\w.:@-]{0,229}$/.test(name)) return name
  throw new Error(`${JSON.stringify(name)} is not a valid name for a volume or snapshot`)
}

/** The image could not apply a stream, as opposed to a failure of the connection. */
export class StreamError extends Error {}

/** What images of both filesystems have in common: a folder with a record, a file and a mount point. `Image` documents the methods. */
export abstract class ImageFile {
  readonly dataPath: string
  protected readonly top: string
  /** Set once this process has mounted the filesystem, or adopted its mount. */
  protected device: string | undefined
  protected readonly mutex = new KeyedMutex()

  constructor(
    readonly directory: string,
    public record: Readonly<ImageRecord>,
    protected readonly host: ImageHost,
  ) {
    this.top = join(directory, 'mount')
    this.dataPath = join(this.top, 'data')
  }

  /** The kernel answers from memory, even if the device hangs. Reading the mount table would take longer with each volume. */
  protected get hasMount(): boolean {
    const [top, parent] = [this.top, this.directory].map((path) => statSync(path, { throwIfNoEntry: false }))
    return top !== undefined && parent !== undefined && top.dev !== parent.dev
  }

  fault(): string | undefined {
    if (!this.device) return undefined
    const file = imageFileIn(this.directory)
    if (!existsSync(file))
      return `${file} was deleted, so its data is lost when Skein restarts: if this node is the primary, drain it first`
    const mounts = readFileSync('/proc/self/mounts', 'latin1').split('\n')
    const options = mounts.find((line) => line.startsWith(`${this.device} `))?.split(' ')[3]
    if (!options?.split(',').some((option) => option === 'ro' || option === 'emergency_ro')) return undefined
    return 'its filesystem has become read-only: see dmesg, check the disk, and reboot the server'
  }

  note(change: Partial<ImageRecord>): Promise<void> {
    return this.mutex.run('record', async () => {
      const { epoch, notes, volume } = this.record
      const next = { ...this.record, ...change, notes: change.notes ? { ...notes, ...change.notes } : notes }
      if (!(next.epoch >= epoch))
        throw new Error(`the image of ${volume} has epoch ${epoch}, and refuses epoch ${next.epoch}`)
      if (Bun.deepEquals(next, this.record)) return
      await writeRecord(this.directory, next)
      this.record = next
    })
  }

  async allocate(sizeBytes: number): Promise<void> {
    if (sizeBytes <= this.record.sizeBytes) return
    // A deleted file would be created again, empty.
    const fault = this.fault()
    if (fault) throw new Error(fault)
    await this.enlarge(sizeBytes)
    await this.note({ sizeBytes })
  }

  async diskUsage(): Promise<DiskUsage> {
    const { image, store, metadata } = filesOf(this)
    const { size, blocks } = await stat(image)
    const snapshotBytes = store ? (await stat(store)).blocks * 512 : 0
    // An image has the metadata of a mirror, that of a primary without one, both or neither.
    const found = await Promise.allSettled([metadata, aloneFileIn(this.directory)].map((path) => stat(path)))
    const metadataBlocks = found.reduce((sum, one) => sum + (one.status === 'fulfilled' ? one.value.blocks : 0), 0)
    return { fileBytes: size, allocatedBytes: (blocks + metadataBlocks) * 512 + snapshotBytes, snapshotBytes }
  }

  /** Creates the files, or grows them for a claim of this size. */
  abstract enlarge(sizeBytes: number): Promise<void>
}
