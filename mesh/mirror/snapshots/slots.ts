/** The slots of a snapshot store, each of which holds the old content of one chunk. DESIGN.md has the format. */
import { crc32 } from 'node:zlib'
import { Signal } from '../../concurrency/signal.ts'
import { isAllZeros } from '../blocks.ts'
import type { Disk } from './areas.ts'
import { NumberMap, runsOf } from './number-map.ts'

/** A slot's number, doubled, plus 1 if the content is zeros and so was not written. Never 0. */
export type Reference = number

export interface SavedChunk {
  chunk: number
  /** The catalog's generation when the chunk was saved. */
  generation: number
  reference: Reference
}

const entryBytes = 16
const [generationAt, batchAt, checksumAt] = [4, 8, 12]
/** A step of a discard blocks the disk for a few milliseconds. */
const slotsPerDiscard = 256

const slotOf = (reference: Reference): number => reference >>> 1
const isZeros = (reference: Reference): boolean => reference % 2 === 1
const checksumOf = (entry: Buffer, content: Uint8Array): number => crc32(content, crc32(entry.subarray(0, checksumAt)))

export class Slots {
  readonly #disk: Disk
  readonly #start: number
  readonly #chunkBytes: number
  /** The first slot of each group holds the entries of the others. */
  readonly #perGroup: number
  readonly #taken = new NumberMap()
  readonly #released = new Signal()
  #firstFree = 0
  #batch = 0

  /** @param start the offset of the first slot */
  constructor(disk: Disk, start: number, chunkBytes: number) {
    this.#disk = disk
    this.#start = start
    this.#chunkBytes = chunkBytes
    this.#perGroup = chunkBytes / entryBytes
  }

  /** How many chunks fit. */
  get capacity(): number {
    return this.#end - Math.ceil(this.#end / this.#perGroup)
  }

  get #end(): number {
    return Math.floor((this.#disk.store.sizeBytes - this.#start) / this.#chunkBytes)
  }

  /** Returns the stored entries, oldest first, including those that nothing needs. Call `keep` for the others. */
  async load(): Promise<SavedChunk[]> {
    const found: (SavedChunk & { batch: number; entry: Buffer })[] = []
    for (let first = 0; first < this.#end; first += this.#perGroup) {
      if ((await this.#disk.store.nextData(this.#offsetOf(first))) >= this.#offsetOf(first + 1)) continue
      const table = Buffer.alloc(this.#chunkBytes)
      await this.#disk.store.read(this.#offsetOf(first), table)
      for (let index = 1; index < this.#perGroup; index++) {
        const entry = table.subarray(index * entryBytes, (index + 1) * entryBytes)
        const [key, generation, batch] = [0, generationAt, batchAt].map((at) => entry.readUInt32LE(at)) as Triple
        if (generation > 0)
          found.push({ chunk: key >>> 1, generation, batch, entry, reference: 2 * (first + index) + (key % 2) })
      }
    }
    found.sort((a, b) => a.generation - b.generation || a.batch - b.batch)
    const last = found.at(-1)
    this.#batch = last?.batch ?? 0
    const torn = new Set<SavedChunk>()
    const content = new Uint8Array(this.#chunkBytes)
    for (const one of found.filter(
      ({ generation, batch }) => generation === last!.generation && batch === last!.batch,
    )) {
      await this.read(one.reference, 0, content)
      if (checksumOf(one.entry, content) === one.entry.readUInt32LE(checksumAt)) continue
      torn.add(one)
      await this.#disk.store.write(this.#entryOffsetOf(slotOf(one.reference)), new Uint8Array(entryBytes))
    }
    if (torn.size > 0) await this.#disk.flush()
    return found.filter((one) => !torn.has(one))
  }

  keep(reference: Reference): void {
    this.#taken.set(slotOf(reference), 1)
  }

  /** Stores one batch with one flush. Calls must not overlap, because `load` verifies only the last batch. */
  async save(generation: number, chunks: AsyncIterable<[chunk: number, content: Uint8Array]>): Promise<SavedChunk[]> {
    const batch = ++this.#batch
    const saved: SavedChunk[] = []
    const entries = new Map<number, Buffer>()
    for await (const [chunk, content] of chunks) {
      const [slot, zeros] = [await this.#take(), Number(isAllZeros(content))]
      const entry = Buffer.alloc(entryBytes)
      entry.writeUInt32LE(2 * chunk + zeros)
      entry.writeUInt32LE(generation, generationAt)
      entry.writeUInt32LE(batch, batchAt)
      entry.writeUInt32LE(checksumOf(entry, content), checksumAt)
      if (!zeros) await this.#disk.store.write(this.#offsetOf(slot), content)
      entries.set(slot, entry)
      saved.push({ chunk, generation, reference: 2 * slot + zeros })
    }
    for (const { first, count } of runsOf(entries.keys())) {
      const run = Buffer.concat(Array.from({ length: count }, (_, index) => entries.get(first + index)!))
      await this.#disk.store.write(this.#entryOffsetOf(first), run)
    }
    await this.#disk.flush()
    return saved
  }

  /** @param offset within the chunk */
  async read(reference: Reference, offset: number, into: Uint8Array): Promise<void> {
    if (isZeros(reference)) into.fill(0)
    else await this.#disk.store.read(this.#offsetOf(slotOf(reference)) + offset, into)
  }

  /** Returns the slots' space to the host. Their entries stay, and `load` returns them as before. */
  async release(references: Reference[]): Promise<void> {
    for (const { first, count } of runsOf(Uint32Array.from(references, slotOf).sort(), slotsPerDiscard)) {
      if ((await this.#disk.store.nextData(this.#offsetOf(first))) < this.#offsetOf(first + count))
        await this.#disk.store.discard(this.#offsetOf(first), count * this.#chunkBytes)
      for (let slot = first; slot < first + count; slot++) this.#taken.set(slot, 0)
      this.#firstFree = Math.min(this.#firstFree, first)
      this.#released.notify()
    }
  }

  /** Finishes the releases that a crash interrupted. May run beside all other calls, once the loaded slots are kept. */
  async sweep(): Promise<void> {
    for (let slot = this.#nextFree(0); slot < this.#end; slot = this.#nextFree(slot)) {
      const next = await this.#disk.store.nextData(this.#offsetOf(slot))
      slot = Math.floor((next - this.#start) / this.#chunkBytes)
      const references: Reference[] = []
      while (slot < this.#end && this.#isFree(slot) && references.length < slotsPerDiscard) references.push(2 * slot++)
      for (const reference of references) this.keep(reference)
      await this.release(references)
    }
  }

  /** A snapshot is taken only if all its chunks fit, so this can only wait for a release that is under way. */
  async #take(): Promise<number> {
    while (this.#nextFree(this.#firstFree) >= this.#end) await this.#released.next()
    this.#firstFree = this.#nextFree(this.#firstFree)
    this.#taken.set(this.#firstFree, 1)
    return this.#firstFree
  }

  #nextFree(from: number): number {
    let slot = from
    while (slot < this.#end && !this.#isFree(slot)) slot++
    return slot
  }

  #isFree(slot: number): boolean {
    return slot % this.#perGroup !== 0 && this.#taken.get(slot) === 0
  }

  #offsetOf(slot: number): number {
    return this.#start + slot * this.#chunkBytes
  }

  #entryOffsetOf(slot: number): number {
    const index = slot % this.#perGroup
    return this.#offsetOf(slot - index) + index * entryBytes
  }
}

type Triple = [number, number, number]
