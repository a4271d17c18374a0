/** One server's image and metadata file. After a disk error, every further call fails. */
import { Semaphore } from '../concurrency/semaphore.ts'
import { batched } from './batched.ts'
import { hashBytes } from './blocks.ts'
import { MirrorError } from './error.ts'
import { assertInside, assertValidSize, type Geometry, type Range, regionCount, regionsOf } from './geometry.ts'
import { decodeHeader, encodeHeader, type Header, headerBytes, headerOffsets, layoutOf } from './header.ts'
import { type Change, rangeOf } from './message.ts'
import type { DiskFile, Files } from './ports.ts'
import { RegionSet } from './region-set.ts'

/** `imageId` must be random. `isConsistent` is true for a first primary, and false for an image that awaits its data. */
export type NewImage = Pick<Header, 'volumeId' | 'geometry' | 'imageId' | 'isConsistent'> &
  Partial<Pick<Header, 'isOutdated' | 'isAlone' | 'epoch'>>

/** Fills a new metadata file. The image may have any content. */
export async function formatMetadata(metadata: Pick<DiskFile, 'write' | 'sync'>, image: NewImage): Promise<void> {
  assertValidSize(image.geometry)
  const { isOutdated = false, isAlone = false, epoch = 0 } = image
  const bytes = new Uint8Array(layoutOf(image.geometry).sizeBytes)
  const header = encodeHeader({ ...image, peerId: '', epoch, isOutdated, isAlone, outdatedCount: 0 })
  for (const offset of headerOffsets) bytes.set(header, offset)
  await metadata.write(0, bytes)
  await metadata.sync()
}

/** Returns the first intact copy. Repairs the other copy, because the next update may tear the first. */
async function loadHeader(metadata: DiskFile): Promise<Header> {
  const copies = headerOffsets.map((offset) => ({ offset, bytes: new Uint8Array(headerBytes) }))
  for (const { offset, bytes } of copies) await metadata.read(offset, bytes)
  const intact = copies.find(({ bytes }) => decodeHeader(bytes))?.bytes
  if (!intact)
    throw new MirrorError('unreadable', "the mirror's metadata is damaged; create it again, and resynchronize")
  for (const { offset, bytes } of copies) {
    if (Buffer.compare(bytes, intact) === 0) continue
    await metadata.write(offset, intact)
    await metadata.sync()
  }
  return decodeHeader(intact)!
}

export class Replica {
  /** Resolves with the first disk error, or when the replica is closed. */
  readonly stopped: Promise<MirrorError>
  /** The write intents that the disk had when it was opened. */
  readonly intentsAtOpen: RegionSet
  /** Makes all completed changes of the image durable. Linux reports an error to only one of two concurrent syncs. */
  readonly sync: () => Promise<void> = batched(() => this.#use(() => this.#files.image.sync()))
  readonly #files: Files
  readonly #stop = Promise.withResolvers<MirrorError>()
  readonly #metadataTurn = new Semaphore(1)
  readonly #running = new Set<Promise<unknown>>()
  /** The regions whose stored hash is valid. */
  #hashed: RegionSet
  #header: Header
  #stopReason: MirrorError | undefined

  private constructor(files: Files, header: Header, intents: RegionSet, hashed: RegionSet) {
    this.#files = files
    this.#header = header
    this.intentsAtOpen = intents
    this.#hashed = hashed
    this.stopped = this.#stop.promise
  }

  /**
   * The cache can hold more than the disk: unflushed writes of a dead process, or pages that Linux marked as clean when
   * their write failed. After a sync and without the cache, the files look as they would after a power cut.
   */
  static async open(files: Files): Promise<Replica> {
    for (const file of [files.image, files.metadata]) {
      await file.sync()
      await file.dropCache()
    }
    const header = await loadHeader(files.metadata)
    const load = async (offset: number): Promise<RegionSet> => {
      const regions = RegionSet.empty(regionCount(header.geometry))
      await files.metadata.read(offset, regions.bytes)
      return regions
    }
    const { intents, hashed } = layoutOf(header.geometry)
    return new Replica(files, header, await load(intents), await load(hashed))
  }

  /** Changes only when the new header is durable. */
  get header(): Readonly<Header> {
    return this.#header
  }

  get geometry(): Geometry {
    return this.#header.geometry
  }

  get stopReason(): MirrorError | undefined {
    return this.#stopReason
  }

  read(offset: number, into: Uint8Array): Promise<void> {
    return this.#use(() => this.#files.image.read(offset, into))
  }

  async readRange(range: Range): Promise<Uint8Array> {
    assertInside(this.geometry, range)
    const bytes = new Uint8Array(range.length)
    await this.read(range.offset, bytes)
    return bytes
  }

  /** Undefined if the disk cannot read the range. That does not stop the replica, because a write may repair it. */
  async readUncached(range: Range): Promise<Uint8Array | undefined> {
    const bytes = new Uint8Array(range.length)
    await this.#use(() => this.#files.image.dropCache(range))
    return this.#use(() =>
      this.#files.image.read(range.offset, bytes).then(
        () => bytes,
        () => undefined,
      ),
    )
  }

  /** The start of the first block with data in the range or after it, or the image's size. */
  async nextData(range: Range): Promise<number> {
    assertInside(this.geometry, range)
    const { sizeBytes, blockBytes } = this.geometry
    const found = await this.#use(() => this.#files.image.nextData(range.offset))
    return found < sizeBytes ? Math.floor(found / blockBytes) * blockBytes : sizeBytes
  }

  /** A full disk rejects with `disk-full`, and does not stop the replica. Must not overlap `apply` or `storeHash`. */
  async apply(change: Change): Promise<void> {
    const range = rangeOf(change)
    assertInside(this.geometry, range)
    await this.#forgetHashes(range)
    const { image } = this.#files
    await this.#useSpace(() =>
      change.type === 'write' ? image.write(change.offset, change.bytes) : image.discard(change.offset, change.length),
    )
  }

  /**
   * Saves the size and the other changes in one step. New space reads as zeros, so it is equal on both disks. Rejects
   * with `too-small` or `disk-full` without stopping the replica. Must not overlap `apply`, `storeHash` or `saveHeader`.
   */
  async resize(sizeBytes: number, changes: Partial<Header> = {}): Promise<void> {
    const before = this.geometry
    const geometry = { ...before, sizeBytes }
    assertValidSize(geometry)
    const offset = Math.min(sizeBytes, before.sizeBytes)
    const difference = { offset, length: Math.abs(sizeBytes - before.sizeBytes) }
    if (sizeBytes > before.sizeBytes) await this.#prepareGrowth(geometry)
    if (difference.length > 0) await this.#forgetHashes(difference)
    await this.saveHeader({ ...changes, geometry })
  }

  async storedHash(region: number): Promise<Uint8Array | undefined> {
    if (!this.#hashed.has(region)) return undefined
    const hash = new Uint8Array(hashBytes)
    await this.#use(() => this.#files.metadata.read(this.#hashOffset(region), hash))
    return hash
  }

  /** The hash stays valid until the region changes. Must not overlap `apply` or `storeHash`. */
  async storeHash(region: number, hash: Uint8Array): Promise<void> {
    assertInside(this.geometry, { offset: region * this.geometry.regionBytes, length: 1 })
    await this.sync()
    await this.#saveMetadata(this.#hashOffset(region), hash)
    this.#hashed.add(region)
    await this.#saveHashed()
  }

  /** Writes nothing if nothing changes. Calls must not overlap. */
  async saveHeader(changes: Partial<Header>): Promise<void> {
    const header = { ...this.#header, ...changes }
    if (Bun.deepEquals(header, this.#header)) return
    for (const offset of headerOffsets) await this.#saveMetadata(offset, encodeHeader(header))
    this.#header = header
  }

  saveIntents(regions: RegionSet): Promise<void> {
    return this.#saveMetadata(layoutOf(this.geometry).intents, regions.bytes)
  }

  /** Resolves when no call is using the files any more, so that they can be opened again. Flushes nothing. */
  async close(): Promise<void> {
    this.#stopWith(new MirrorError('closed', 'the mirror is closed'))
    await Promise.allSettled(this.#running)
  }

  async #prepareGrowth(geometry: Geometry): Promise<void> {
    const { image, metadata } = this.#files
    const { sizeBytes } = geometry
    const fileBytes = await this.#use(() => image.size())
    if (fileBytes < sizeBytes)
      throw new MirrorError('too-small', `the image file has ${fileBytes} bytes; enlarge it to ${sizeBytes} bytes`)
    // Space that is only allocated has no data, and stays allocated.
    const leftover = await this.#use(() => image.nextData(this.geometry.sizeBytes))
    if (leftover < sizeBytes) await this.#useSpace(() => image.discard(leftover, sizeBytes - leftover))
    await this.sync()
    const end = layoutOf(this.geometry).sizeBytes
    await this.#useSpace(() => metadata.write(end, new Uint8Array(layoutOf(geometry).sizeBytes - end)))
    this.#hashed = this.#hashed.enlarged(regionCount(geometry))
  }

  async #forgetHashes(range: Range): Promise<void> {
    const hashed = regionsOf(this.geometry, range).filter((region) => this.#hashed.has(region))
    for (const region of hashed) this.#hashed.delete(region)
    if (hashed.length > 0) await this.#saveHashed()
  }

  #hashOffset(region: number): number {
    return layoutOf(this.geometry).hashes + region * hashBytes
  }

  #saveHashed(): Promise<void> {
    return this.#saveMetadata(layoutOf(this.geometry).hashed, this.#hashed.bytes)
  }

  #saveMetadata(offset: number, bytes: Uint8Array): Promise<void> {
    return this.#metadataTurn.run(async () => {
      await this.#use(() => this.#files.metadata.write(offset, bytes))
      await this.#use(() => this.#files.metadata.sync())
    })
  }

  /** Like `#use`, but a full disk does not stop the replica. */
  async #useSpace(call: () => Promise<void>): Promise<void> {
    const isFull = await this.#use(() =>
      call().then(
        () => false,
        (error) => (error?.code === 'ENOSPC' ? true : Promise.reject(error)),
      ),
    )
    if (isFull) throw new MirrorError('disk-full', 'the disk is full; free some space on this server')
  }

  async #use<T>(call: () => Promise<T>): Promise<T> {
    if (this.#stopReason) throw this.#stopReason
    const running = call()
    this.#running.add(running)
    try {
      return await running
    } catch (cause) {
      throw this.#stopWith(
        new MirrorError('disk-failed', `the disk failed (${cause}); check this server's disk`, cause),
      )
    } finally {
      this.#running.delete(running)
    }
  }

  #stopWith(reason: MirrorError): MirrorError {
    this.#stopReason ??= reason
    this.#stop.resolve(reason)
    return this.#stopReason
  }
}
