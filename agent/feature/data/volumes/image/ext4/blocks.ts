/** An ext4 image's blocks and snapshots, which only the mirror process touches. */
import { stat } from 'node:fs/promises'
import { basename } from 'node:path'
import { rangeOf } from '../../../../../../mesh/mirror/message.ts'
import type { ResultOf, SnapshotRequests, VolumeStatus } from '../../../../../../mesh/mirror/service/control.ts'
import { createMetadata, readHeader } from '../../../../../../mesh/mirror/service/metadata.ts'
import { combinedBytes } from '../../../../../../mesh/mirror/snapshots/areas.ts'
import { decodeChanges, type Window } from '../../../../../../mesh/mirror/snapshots/changes.ts'
import type { Point } from '../../../../../../mesh/mirror/snapshots/snapshots.ts'
import type { ImageHost } from '../image.ts'
import { aloneFileIn, deviceFileIn, filesOf, type ImageFile } from '../image-file.ts'
import { blockBytes, parseSuperblock, type Superblock } from './filesystem.ts'

const windowBytes = 2 ** 20

export class Blocks {
  constructor(
    private readonly image: Pick<ImageFile, 'directory' | 'record'>,
    private readonly process: ImageHost['mirrorProcess'],
  ) {}

  /** In the mirror process. An image without a mirror has its folder's name, because a volume can have two such images. */
  get #name(): string {
    return this.image.record.isLayered ? this.image.record.volume : basename(this.image.directory)
  }

  get status(): VolumeStatus | undefined {
    return this.process.volumes[this.#name]
  }

  /** Opens an image that has no mirror as a primary that is alone for good, or passes the file's new size on. */
  async open(): Promise<void> {
    const { directory } = this.image
    const files = { ...filesOf(this.image), metadata: aloneFileIn(directory) }
    const sizeBytes = combinedBytes((await stat(files.image)).size)
    const control = await this.process.start()
    if (this.status) return control.request('grow', this.#name, { sizeBytes })
    // Not by growth, which would clear what a mirror has written there meanwhile.
    if ((await readHeader(files.metadata).catch(() => undefined))?.geometry.sizeBytes !== sizeBytes)
      await createMetadata(files, { volumeId: 'alone', isConsistent: true, isAlone: true })
    await control.request('openPrimary', this.#name, { ...files, device: deviceFileIn(directory), epoch: 0 })
  }

  /** Undoes `open`. Requests that a full or failed disk holds then fail. */
  async close(): Promise<void> {
    const control = await this.process.attach()
    if (this.status) await control?.request('close', this.#name, {})
  }

  async request<Name extends keyof SnapshotRequests>(
    name: Name,
    parameters: SnapshotRequests[Name],
  ): Promise<ResultOf<Name>> {
    const control = await this.process.attach()
    if (!control) throw new Error(`the image of ${this.image.record.volume} is not open`)
    return control.request(name, this.#name, parameters as never)
  }

  /** Reads one window ahead. */
  async *windows(from: Point, to: Point, signal?: AbortSignal): AsyncGenerator<Window> {
    const read = (offset: number): Promise<Window> => this.request('readChanges', { from, to, offset })
    for (let next: Promise<Window> | undefined = read(0); next;) {
      const window: Window = await next
      signal?.throwIfAborted()
      next = window.nextOffset === undefined ? undefined : read(window.nextOffset)
      // The reader may stop before it.
      next?.catch(() => {})
      yield window
    }
  }

  async restore(point: Point, signal?: AbortSignal): Promise<void> {
    for await (const { bytes } of this.windows('present', point, signal))
      if (bytes.length > 0) await this.request('applyChanges', { bytes })
  }

  async readBlock(block: number): Promise<Buffer> {
    const at = block * blockBytes
    const offset = at - (at % windowBytes)
    const { bytes } = await this.request('readChanges', { from: 'empty', to: 'present', offset })
    for (const change of decodeChanges(bytes))
      if (change.type === 'write' && change.offset <= at && at < change.offset + change.bytes.length)
        return Buffer.from(change.bytes.subarray(at - change.offset, at - change.offset + blockBytes))
    return Buffer.alloc(blockBytes)
  }

  async superblock(): Promise<Superblock | undefined> {
    return parseSuperblock(await this.readBlock(0))
  }

  /** Whether two states differ outside the superblock and the journal, which change with every mount and freeze. */
  async differ(from: Point, to: Point, { countsDiscards }: { countsDiscards: boolean }): Promise<boolean> {
    const ignored = [{ first: 0, count: 1 }, ...((await this.superblock())?.journal ?? [])]
    for await (const { bytes } of this.windows(from, to)) {
      for (const change of decodeChanges(bytes)) {
        const { offset, length } = rangeOf(change)
        const [start, end] = [offset / blockBytes, (offset + length) / blockBytes]
        const isIgnored = ignored.some(({ first, count }) => start >= first && end <= first + count)
        if (!isIgnored && (countsDiscards || change.type === 'write')) return true
      }
    }
    return false
  }
}
