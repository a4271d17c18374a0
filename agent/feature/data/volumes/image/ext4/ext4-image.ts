import { chmod, mkdir, open, statfs } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { imageBytesFor } from '../../../../../../api/object/volume-kind.ts'
import { unlessAborted } from '../../../../../../mesh/concurrency/unless-aborted.ts'
import { attachDevice, detachDevice } from '../../../../../../mesh/mirror/service/device.ts'
import { flushFilesystem, runDiskProgram, tryProgram } from '../../../../../../mesh/program/program.ts'
import { fileServerState } from '../../../../../worker/volume/replicated/file-server-state.ts'
import {
  type Image,
  type ImageUsage,
  isUserSnapshot,
  type Room,
  type Snapshot,
  type SnapshotFolder,
  type StreamId,
} from '../image.ts'
import { checkedName, deviceFileIn, filesOf, ImageFile } from '../image-file.ts'
import { disableCopyOnWrite } from '../loop.ts'
import { succeeds } from '../program.ts'
import { Blocks } from './blocks.ts'
import { canGrowOnline, isJournalEmpty, mkfsOptions, mountOptions, runWhileFrozen } from './filesystem.ts'
import { decodeStream, encodeStream, xor } from './stream.ts'
import { closeViews, openView } from './views.ts'

const growthRetryMs = 60_000
const scrubbed = 'temp-scrub'
/** Giving up less than this would not help a full disk. */
const leastHeldBytes = 64 * 2 ** 20

/**
 * A sparse file with an ext4, served by the mirror process. The filesystem is mounted only while the image has data. Otherwise its
 * blocks are only the room in which the next snapshot is received. The notes of the snapshot store have everything else.
 */
export class Ext4Image extends ImageFile implements Image {
  readonly #blocks = new Blocks(this, this.host.mirrorProcess)
  /** The mirror's device. */
  #layer: string | undefined
  #isOpened = false
  #hasData = false
  #filesystemBytes = 0
  /** A failed growth before a mount. It must not keep the volume down, so the next attempt waits. */
  #growthFailure: { error: Error; atMs: number } | undefined
  /** Of the snapshots that were sent or received. They are stored with the next ledger. */
  #digests = new Map<string, string>()
  /** The present blocks are this snapshot, whole. */
  #incoming: (StreamId & { digest: string }) | undefined

  get isOpen(): boolean {
    return this.#isOpened && (this.hasMount || !this.#hasData)
  }

  get isMounted(): boolean {
    return this.#isOpened ? this.isOpen : this.hasMount
  }

  get isDiskFull(): boolean {
    return this.#blocks.status?.isDiskFull === true
  }

  get growsAtNextMount(): boolean {
    const hasFailedRecently = performance.now() - (this.#growthFailure?.atMs ?? -Infinity) < growthRetryMs
    return this.#hasData && this.#mustGrowOffline && !hasFailedRecently
  }

  get #mustGrowOffline(): boolean {
    // mke2fs and resize2fs leave out a last block group that is too small.
    return this.#filesystemBytes + 4 * 2 ** 20 < imageBytesFor(this.record) && !canGrowOnline()
  }

  async hasFailed(): Promise<boolean> {
    if (this.record.isLayered) return false
    await this.host.mirrorProcess.attach()
    if (this.#blocks.status?.stopReason) await this.#blocks.close()
    return this.isMounted && this.#blocks.status === undefined
  }

  abort(): Promise<void> {
    return this.#blocks.close()
  }

  async enlarge(sizeBytes: number): Promise<void> {
    const { image, store } = filesOf(this)
    for (const [path, length] of [
      [store!, 0],
      [image, imageBytesFor({ ...this.record, sizeBytes })],
    ] as const) {
      await using file = await open(path, 'a', 0o600)
      await disableCopyOnWrite(path)
      if ((await file.stat()).size < length) await file.truncate(length).catch(explainTooLarge)
      await file.sync()
    }
    if (this.#isOpened && !this.#layer && this.#blocks.status) await this.#blocks.open()
  }

  mount(layer?: string): Promise<void> {
    return this.mutex.run('mount', async () => {
      if (this.isOpen) return
      if (this.record.isLayered && !layer) throw new Error('an image below a mirror cannot be mounted directly')
      await this.host.mirrorProcess.attach()
      if (this.hasMount && !this.#blocks.status) throw new Error('the mirror process has stopped below the filesystem')
      if (!layer) await this.#blocks.open()
      this.#layer = layer
      await closeViews(this.#blocks, this.directory)
      const { notes } = await this.#blocks.request('describe', {})
      this.#digests = new Map(JSON.parse(notes.digests ?? '[]'))
      // The image file alone is enough to open a volume.
      this.#hasData = notes.hasData ? notes.hasData === 'yes' : (await this.#blocks.superblock()) !== undefined
      await this.note({ isFormatted: true })
      await (this.#hasData ? this.#mountFilesystem() : this.#unmountFilesystem())
      this.#isOpened = true
    })
  }

  unmount(): Promise<void> {
    return this.mutex.run('mount', async () => {
      await closeViews(this.#blocks, this.directory)
      await this.#unmountFilesystem()
      this.#isOpened = false
      this.#incoming = undefined
      if (this.record.isLayered) return
      await this.#blocks.close()
      // The mount of a file that the mirror process no longer serves.
      await detachDevice(deviceFileIn(this.directory))
    })
  }

  close(): Promise<void> {
    return this.unmount()
  }

  async resize(): Promise<boolean> {
    if (this.#growthFailure) throw this.#growthFailure.error
    if (!this.#hasData || this.#filesystemBytes >= imageBytesFor(this.record)) return true
    if (!canGrowOnline()) return !this.growsAtNextMount
    await runDiskProgram([...(await this.host.programs()).resize2fs, await this.#attach()])
    await flushFilesystem(this.top)
    this.#filesystemBytes = imageBytesFor(this.record)
    return true
  }

  hasData(): boolean {
    return this.#hasData
  }

  async createData(content?: string | ((directory: string) => Promise<void>)): Promise<void> {
    if (this.#hasData) throw new Error(`the image of ${this.record.volume} already has data`)
    await this.deleteData()
    await this.#blocks.restore(typeof content === 'string' ? { snapshot: content } : 'empty')
    if (typeof content !== 'string') {
      const options = mkfsOptions(imageBytesFor(this.record))
      await runDiskProgram([...(await this.host.programs()).mke2fs, ...options, await this.#attach()])
    }
    await this.mutex.run('mount', () => this.#mountFilesystem())
    if (typeof content !== 'string') {
      // A file server could not create its folder on a full volume.
      for (const folder of [this.dataPath, join(this.top, fileServerState)]) await mkdir(folder)
      // As a local-path folder, so that a pod of any user can write.
      await chmod(this.dataPath, 0o777)
      await content?.(this.dataPath)
      await flushFilesystem(this.top)
    }
    await this.#setHasData(true)
  }

  async deleteData(): Promise<void> {
    await this.mutex.run('mount', () => this.#unmountFilesystem())
    this.#incoming = undefined
    await this.#setHasData(false)
  }

  async snapshots(): Promise<Snapshot[]> {
    return (await this.#blocks.request('describe', {})).snapshots
  }

  async snapshotNames(): Promise<string[]> {
    return (await this.snapshots()).map(({ name }) => name)
  }

  async snapshot(name: string, sameAs?: string): Promise<void> {
    if (sameAs) return this.#blocks.request('takeSnapshot', { name: checkedName(name), sameAs })
    const exists = async (): Promise<boolean> => (await this.snapshotNames()).includes(checkedName(name))
    if (!(await exists())) await this.#freeze(name)
    if (!(await exists())) throw new Error(`the image of ${this.record.volume} was closed during a snapshot`)
  }

  async deleteSnapshot(name: string): Promise<void> {
    this.#digests.delete(name)
    await this.#blocks.request('deleteSnapshot', { name })
  }

  openSnapshot(name: string): Promise<SnapshotFolder> {
    return openView(this.#blocks, this.directory, name)
  }

  async hasChangedSince(snapshot: string): Promise<boolean> {
    const differs = (): Promise<boolean> => this.#blocks.differ({ snapshot }, 'present', { countsDiscards: true })
    if (!(await this.snapshotNames()).includes(snapshot) || (await differs())) return true
    await flushFilesystem(this.top)
    const [journal] = (await this.#blocks.superblock())?.journal ?? []
    if (journal && !isJournalEmpty(await this.#blocks.readBlock(journal.first))) await this.#freeze()
    return differs()
  }

  /** The kernel discards free blocks some time after the files were deleted. */
  async haveSameFiles({ name, parent }: Required<StreamId>): Promise<boolean> {
    return !(await this.#blocks.differ({ snapshot: parent }, { snapshot: name }, { countsDiscards: false }))
  }

  async *send(id: StreamId, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    const from = id.parent ? { snapshot: id.parent } : 'empty'
    this.#noteDigest(id, yield* encodeStream(this.#blocks.windows(from, { snapshot: id.name }, signal)))
  }

  async receive(id: StreamId, stream: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    if (this.#hasData) throw new Error(`the image of ${this.record.volume} has data, which a stream would overwrite`)
    await this.deleteData()
    // A full disk holds these requests.
    await unlessAborted(this.#blocks.restore(id.parent ? { snapshot: id.parent } : 'empty', signal), signal)
    const digest = await decodeStream(stream, async (bytes) => {
      signal.throwIfAborted()
      await unlessAborted(this.#blocks.request('applyChanges', { bytes }), signal)
    })
    this.#incoming = { ...id, digest }
  }

  async acceptIncoming(name: string): Promise<void> {
    const incoming = this.#incoming
    if (incoming?.name !== name) throw new Error(`snapshot ${name} was not received completely`)
    await this.#blocks.request('takeSnapshot', { name: checkedName(name) })
    this.#noteDigest(incoming, incoming.digest)
  }

  /** The next stream or `createData` overwrites the blocks. */
  async clearIncoming(): Promise<void> {
    this.#incoming = undefined
  }

  async readLedger(): Promise<string | undefined> {
    return (await this.#blocks.request('describe', {})).notes.ledger
  }

  writeLedger(ledger: string): Promise<void> {
    return this.#blocks.request('saveNotes', { notes: { ledger, digests: JSON.stringify([...this.#digests]) } })
  }

  async usage(): Promise<ImageUsage> {
    const host = await statfs(this.directory)
    const spareBytes = host.bavail * host.bsize
    const { allocatedBytes, snapshotBytes = 0 } = await this.diskUsage()
    if (!this.hasMount) return { usedBytes: allocatedBytes - snapshotBytes, snapshotBytes, spareBytes }
    const { blocks, bfree, bavail, bsize } = await statfs(this.top)
    return {
      usedBytes: (blocks - bfree) * bsize,
      usableBytes: (blocks - bfree + bavail) * bsize,
      snapshotBytes,
      spareBytes,
    }
  }

  async room(): Promise<Room> {
    const [{ heldBytes }, { bavail, blocks }] = [
      await this.#blocks.request('describe', {}),
      await statfs(this.directory),
    ]
    if (heldBytes < leastHeldBytes && heldBytes <= imageBytesFor(this.record)) return 'enough'
    if (this.isDiskFull) return 'critical'
    return heldBytes > imageBytesFor(this.record) || bavail < blocks / 20 ? 'low' : 'enough'
  }

  /** Reads the newest version whose digest is known. A VolumeSnapshot may have arrived later, but is never promoted. */
  async findsDamage(signal: AbortSignal): Promise<boolean> {
    const name = (await this.snapshotNames()).findLast((name) => this.#digests.has(name) && !isUserSnapshot({ name }))
    if (!name) return false
    let difference = this.#digests.get(name)!
    await this.deleteSnapshot(scrubbed)
    await this.snapshot(scrubbed, name)
    try {
      for await (const { digest } of this.#blocks.windows('empty', { snapshot: scrubbed }, signal))
        difference = xor(difference, digest)
    } finally {
      await succeeds(this.deleteSnapshot(scrubbed))
    }
    return difference !== '0'
  }

  #noteDigest({ name, parent }: StreamId, ofChanges: string): void {
    const base = parent ? this.#digests.get(parent) : '0'
    // A later stream may have been read from damaged blocks.
    if (base && !this.#digests.has(name)) this.#digests.set(name, xor(base, ofChanges))
  }

  async #setHasData(hasData: boolean): Promise<void> {
    const value = hasData ? 'yes' : 'no'
    if ((await this.#blocks.request('describe', {})).notes.hasData !== value)
      await this.#blocks.request('saveNotes', { notes: { hasData: value } })
    this.#hasData = hasData
  }

  /** Empties the journal, and takes the named snapshot at that moment. */
  #freeze(name?: string): Promise<void> {
    return this.mutex.run('mount', async () => {
      if (name) await this.#blocks.request('prepareSnapshot', { name })
      await runWhileFrozen(resolve(this.top), name ? ['touch', '-c', resolve(deviceFileIn(this.directory))] : ['true'])
    })
  }

  async #attach(): Promise<string> {
    return this.#layer ?? attachDevice(deviceFileIn(this.directory), 'sparse')
  }

  async #mountFilesystem(): Promise<void> {
    const [device, superblock] = [await this.#attach(), await this.#blocks.superblock()]
    this.#filesystemBytes = superblock?.sizeBytes ?? 0
    // A killed agent may have left it frozen.
    if (this.hasMount) await succeeds(runDiskProgram(['fsfreeze', '--unfreeze', this.top]))
    else {
      const { e2fsck, resize2fs } = await this.host.programs()
      const grows = this.#mustGrowOffline
      // The mount reports what this cannot repair.
      if (grows || superblock?.hasErrors) await tryProgram([...e2fsck, '-f', '-p', device], { timeoutMs: Infinity })
      if (grows) {
        try {
          await runDiskProgram([...resize2fs, device])
          this.#filesystemBytes = imageBytesFor(this.record)
          this.#growthFailure = undefined
        } catch (error) {
          this.#growthFailure = { error: error as Error, atMs: performance.now() }
        }
      }
      await mkdir(this.top, { recursive: true, mode: 0o700 })
      await runDiskProgram(['mount', '-t', 'ext4', '-o', mountOptions, device, this.top])
    }
    this.device = device
  }

  /** Also detaches the image's own loop device, whose cache would not see the changes that a stream makes. */
  async #unmountFilesystem(): Promise<void> {
    const wasAttached = this.hasMount || this.device !== undefined
    if (this.hasMount) await runDiskProgram(['umount', '--no-canonicalize', this.top])
    this.device = undefined
    if (wasAttached && !this.record.isLayered) await detachDevice(deviceFileIn(this.directory))
  }
}

function explainTooLarge(error: NodeJS.ErrnoException): never {
  throw error.code === 'EFBIG' ? new Error("the volume is larger than a file on this server's disk can be") : error
}
