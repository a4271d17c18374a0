/** Puts the snapshots between a primary and its FUSE file, and serves the agent's requests for them. */
import { Semaphore } from '../../concurrency/semaphore.ts'
import type { Primary } from '../primary.ts'
import { type Disk, diskOn } from '../snapshots/areas.ts'
import { applyChanges, readWindow, type Window } from '../snapshots/changes.ts'
import { type Description, Snapshots } from '../snapshots/snapshots.ts'
import { maxTransferBytes, transferBuffers } from './buffers.ts'
import type { SnapshotRequests } from './control.ts'
import { type BlockDevice, FuseServer, mountFuse } from './fuse.ts'

/** Each method with the name of a request carries it out. */
export class VolumeSnapshots {
  /** The image, as the filesystem sees it. */
  readonly device: BlockDevice
  readonly #disk: Disk
  /** Resolves once the primary serves reads. */
  readonly #opened: Promise<Snapshots>
  /** The FUSE files of snapshots, by path. */
  readonly #views = new Map<string, FuseServer>()
  /** Changes that a full disk holds may outlast the agent that sent them, and must not land after later requests. */
  readonly #applying = new Semaphore(1)
  #prepared: string | undefined

  constructor(core: Primary) {
    const disk = diskOn(core)
    const opened = Snapshots.open(disk)
    this.#disk = disk
    this.#opened = opened
    // Every request gets the error. An interrupted sweep is repeated at the next opening.
    opened.then((snapshots) => snapshots.sweep()).catch(() => {})
    this.device = {
      get sizeBytes() {
        return disk.image.sizeBytes
      },
      canDiscard: true,
      read: (offset, into) => disk.image.read(offset, into),
      write: async (offset, bytes) => (await opened).write(offset, bytes),
      discard: async (offset, length) => (await opened).discard(offset, length),
      flush: () => disk.flush(),
    }
  }

  async describe(): Promise<Description> {
    return (await this.#opened).describe()
  }

  async takeSnapshot({ name, sameAs }: SnapshotRequests['takeSnapshot']): Promise<void> {
    const snapshots = await this.#opened
    await (sameAs ? snapshots.link(sameAs, name, Date.now()) : snapshots.take(name, Date.now()))
  }

  async prepareSnapshot({ name }: SnapshotRequests['prepareSnapshot']): Promise<void> {
    ;(await this.#opened).assertRoom()
    this.#prepared = name
  }

  async takePrepared(): Promise<void> {
    const name = this.#prepared
    this.#prepared = undefined
    if (name === undefined) throw new Error('no snapshot has been prepared')
    await this.takeSnapshot({ name })
  }

  async deleteSnapshot({ name }: SnapshotRequests['deleteSnapshot']): Promise<void> {
    await (await this.#opened).delete(name)
  }

  async saveNotes({ notes }: SnapshotRequests['saveNotes']): Promise<void> {
    await (await this.#opened).saveNotes(notes)
  }

  async readChanges(request: SnapshotRequests['readChanges']): Promise<Window> {
    const snapshots = await this.#opened
    if (request.from === 'present' || request.to === 'present') await this.#applying.run(async () => {})
    const buffers: [Buffer, Buffer] = [transferBuffers.take(maxTransferBytes), transferBuffers.take(maxTransferBytes)]
    const window = await readWindow(snapshots, request, buffers)
    // Not after a failure, when the other read may still be running.
    for (const buffer of buffers) transferBuffers.release(buffer)
    return window
  }

  async applyChanges({ bytes }: SnapshotRequests['applyChanges']): Promise<void> {
    const snapshots = await this.#opened
    await this.#applying.run(() => applyChanges(snapshots, bytes, this.device.sizeBytes))
  }

  async showSnapshot({ name, device }: SnapshotRequests['showSnapshot']): Promise<void> {
    const snapshots = await this.#opened
    const refuse = (): Promise<void> => Promise.reject(new Error('a snapshot is read-only'))
    await this.hideSnapshot({ device })
    const view = new FuseServer(mountFuse(device), {
      sizeBytes: this.#disk.image.sizeBytes,
      canDiscard: false,
      read: (offset, into) => snapshots.read({ snapshot: name }, offset, into),
      write: refuse,
      discard: refuse,
      flush: async () => {},
    })
    this.#views.set(device, view)
  }

  async hideSnapshot({ device }: SnapshotRequests['hideSnapshot']): Promise<void> {
    this.#views.get(device)?.close()
    this.#views.delete(device)
  }

  close(): void {
    for (const device of this.#views.keys()) void this.hideSnapshot({ device })
  }
}
