/** Persistent snapshots of a block device. The image keeps the present content, and the store what has been overwritten. */
import { Semaphore } from '../../concurrency/semaphore.ts'
import { batched } from '../batched.ts'
import { MirrorError } from '../error.ts'
import type { Disk } from './areas.ts'
import { Catalog, type ListedSnapshot } from './catalog.ts'
import { NumberMap, runsOf } from './number-map.ts'
import { type Reference, type SavedChunk, Slots } from './slots.ts'

export interface Sizes {
  /** The unit in which old content is saved. The image's size is a multiple of it. */
  chunkBytes: number
  /** The unit in which two states are compared. */
  blockBytes: number
  /** Of each copy of the catalog. */
  catalogBytes: number
}

/** Part of the stored format. */
export const defaultSizes: Sizes = { chunkBytes: 64 << 10, blockBytes: 4096, catalogBytes: 256 << 10 }

/** A state of the image. */
export type Point = { snapshot: string } | 'present' | 'empty'

export interface Description {
  /** Oldest first. */
  snapshots: ListedSnapshot['names']
  notes: Record<string, string>
  /** The overwritten data that the snapshots hold. */
  heldBytes: number
}

/** A snapshot, with the chunks that were first changed between it and the next one. */
interface Level {
  id: number
  saved: NumberMap
}

/** The most chunks that are read in one call. */
export const windowChunks = 16
const discardChunks = { plain: 512, saving: 64 }
/** A change takes one unit of the gate, and a new snapshot takes all. */
const gateUnits = 2 ** 20

export class Snapshots {
  readonly sizes: Sizes
  readonly #disk: Disk
  readonly #catalog: Catalog
  readonly #slots: Slots
  readonly #gate = new Semaphore(gateUnits)
  readonly #catalogTurn = new Semaphore(1)
  readonly #saveWanted = batched(() => this.#save())
  /** Oldest first. */
  readonly #levels: Level[]
  #wanted = new Set<number>()

  private constructor(disk: Disk, catalog: Catalog, sizes: Sizes) {
    this.sizes = sizes
    this.#disk = disk
    this.#catalog = catalog
    this.#slots = new Slots(disk, 2 * sizes.catalogBytes, sizes.chunkBytes)
    this.#levels = catalog.contents.snapshots.map(({ id }) => ({ id, saved: new NumberMap() }))
  }

  /** What the disk shows must be durable. After an error of the disk, the snapshots must be opened again. */
  static async open(disk: Disk, sizes = defaultSizes): Promise<Snapshots> {
    const snapshots = new Snapshots(disk, await Catalog.open(disk, sizes.catalogBytes), sizes)
    const slots = snapshots.#slots
    for (const saved of snapshots.#levels.length > 0 ? await slots.load() : [])
      if (snapshots.#adopt(saved)) slots.keep(saved.reference)
    return snapshots
  }

  /** Returns the space of snapshots whose deletion a crash interrupted. Call it once, in the background. */
  sweep(): Promise<void> {
    return this.#slots.sweep()
  }

  describe(): Description {
    const { snapshots, notes } = this.#catalog.contents
    return { snapshots: snapshots.flatMap(({ names }) => names), notes, heldBytes: this.#held * this.sizes.chunkBytes }
  }

  write(offset: number, bytes: Uint8Array): Promise<void> {
    return this.#change(offset, bytes.length, () => this.#disk.image.write(offset, bytes))
  }

  /** Skips holes, so that trimming an empty volume costs nothing. */
  async discard(offset: number, length: number): Promise<void> {
    const { image } = this.#disk
    const end = offset + length
    for (let at = await image.nextData(offset); at < end;) {
      const chunks = discardChunks[this.#levels.length > 0 ? 'saving' : 'plain']
      const [start, step] = [at, Math.min(end - at, chunks * this.sizes.chunkBytes)]
      await this.#change(start, step, () => image.discard(start, step))
      at = start + step < end ? await image.nextData(start + step) : end
    }
  }

  async read(point: Point, offset: number, into: Uint8Array): Promise<void> {
    if (point === 'empty') return void into.fill(0)
    await this.#disk.image.read(offset, into)
    if (point === 'present') return
    // Only now, because a chunk may have been saved and overwritten meanwhile.
    const { chunkBytes } = this.sizes
    const id = this.#levels[this.#indexOf(point)]!.id
    for (const chunk of this.#chunksOf(offset, into.length)) {
      const reference = this.#levels.find((level) => level.id >= id && level.saved.get(chunk))?.saved.get(chunk)
      const start = Math.max(offset, chunk * chunkBytes)
      const part = into.subarray(start - offset, (chunk + 1) * chunkBytes - offset)
      if (reference) await this.#slots.read(reference, start % chunkBytes, part)
    }
    if (!this.#levels.some((level) => level.id === id)) throw missing(point.snapshot)
  }

  /** The first chunk at or after `chunk` in which two states may differ, or Infinity. */
  async nextDifference(a: Point, b: Point, chunk: number): Promise<number> {
    const { image } = this.#disk
    const { chunkBytes } = this.sizes
    if (chunk * chunkBytes >= image.sizeBytes) return Infinity
    const found = a === 'empty' || b === 'empty' ? await image.nextData(chunk * chunkBytes) : Infinity
    const indexes = [a, b].map((point) => (typeof point === 'string' ? this.#levels.length : this.#indexOf(point)))
    const between = this.#levels.slice(Math.min(...indexes), Math.max(...indexes))
    const withData = found < image.sizeBytes ? Math.floor(found / chunkBytes) : Infinity
    return Math.min(withData, ...between.map(({ saved }) => saved.next(chunk)))
  }

  /** Only the newest snapshot grows, so a write always finds a slot if the whole image fitted when that was taken. */
  assertRoom(): void {
    if (this.#held + this.#disk.image.sizeBytes / this.sizes.chunkBytes <= this.#slots.capacity) return
    const advice = 'delete some of its VolumeSnapshots, or enlarge it'
    throw new MirrorError('out-of-range', `the volume's snapshots hold twice its size in old data; ${advice}`)
  }

  /** Includes all completed changes. Does nothing if the name is taken. */
  async take(name: string, createdAtMs: number): Promise<void> {
    await this.#gate.acquire(gateUnits)
    await this.#catalogTurn
      .run(async () => {
        if (this.#listed(name)) return
        this.assertRoom()
        await this.#disk.flush()
        const { generation, snapshots } = this.#catalog.contents
        const id = generation + 1
        await this.#catalog.update({
          generation: id,
          snapshots: [...snapshots, { id, names: [{ name, createdAtMs }] }],
        })
        this.#levels.push({ id, saved: new NumberMap() })
      })
      .finally(() => this.#gate.release(gateUnits))
  }

  /** Gives a snapshot a further name, unless that is taken. */
  link(existing: string, name: string, createdAtMs: number): Promise<void> {
    return this.#catalogTurn.run(async () => {
      const listed = this.#listed(existing)
      if (this.#listed(name)) return
      if (!listed) throw missing(existing)
      await this.#rename(listed, [...listed.names, { name, createdAtMs }])
    })
  }

  /** Does nothing if there is no such name. Works on a full disk. */
  async delete(name: string): Promise<void> {
    const unneeded = await this.#catalogTurn.run(async (): Promise<Reference[]> => {
      const listed = this.#listed(name)
      if (!listed) return []
      const names = listed.names.filter((one) => one.name !== name)
      await this.#rename(listed, names)
      if (names.length > 0) return []
      const [{ id, saved }] = this.#levels.splice(
        this.#levels.findIndex(({ id }) => id === listed.id),
        1,
      ) as [Level]
      const chunks = saved.keys().map((chunk) => ({ chunk, generation: id, reference: saved.get(chunk) }))
      return chunks.flatMap((one) => (this.#adopt(one) ? [] : [one.reference])).toArray()
    })
    await this.#slots.release(unneeded)
  }

  /** Merges the notes by key. All completed changes are durable before them. */
  saveNotes(notes: Record<string, string>): Promise<void> {
    return this.#catalogTurn.run(async () => {
      await this.#disk.flush()
      await this.#catalog.update({ notes: { ...this.#catalog.contents.notes, ...notes } })
    })
  }

  get #held(): number {
    return this.#levels.reduce((sum, { saved }) => sum + saved.size, 0)
  }

  #listed(name: string): ListedSnapshot | undefined {
    return this.#catalog.contents.snapshots.find(({ names }) => names.some((one) => one.name === name))
  }

  #indexOf({ snapshot }: { snapshot: string }): number {
    const id = this.#listed(snapshot)?.id
    const index = this.#levels.findIndex((level) => level.id === id)
    if (index < 0) throw missing(snapshot)
    return index
  }

  #rename({ id }: ListedSnapshot, names: ListedSnapshot['names']): Promise<void> {
    const snapshots = this.#catalog.contents.snapshots.map((one) => (one.id === id ? { id, names } : one))
    return this.#catalog.update({ snapshots: snapshots.filter(({ names }) => names.length > 0) })
  }

  /** A saved chunk belongs to the newest snapshot before it, unless that has an older version. Returns whether it is needed. */
  #adopt({ chunk, generation, reference }: SavedChunk): boolean {
    const saved = this.#levels.findLast(({ id }) => id <= generation)?.saved
    if (!saved || saved.get(chunk)) return false
    saved.set(chunk, reference)
    return true
  }

  #chunksOf(offset: number, length: number): number[] {
    const first = Math.floor(offset / this.sizes.chunkBytes)
    return Array.from({ length: Math.ceil((offset + length) / this.sizes.chunkBytes) - first }, (_, at) => first + at)
  }

  #isUnsaved = (chunk: number): boolean => this.#levels.at(-1)?.saved.get(chunk) === 0

  async #change(offset: number, length: number, apply: () => Promise<void>): Promise<void> {
    await this.#gate.acquire()
    try {
      while (this.#levels.length > 0) {
        const unsaved = this.#chunksOf(offset, length).filter(this.#isUnsaved)
        if (unsaved.length === 0) break
        for (const chunk of unsaved) this.#wanted.add(chunk)
        await this.#saveWanted()
      }
      await apply()
    } finally {
      this.#gate.release()
    }
  }

  async #save(): Promise<void> {
    const chunks = [...this.#wanted].filter(this.#isUnsaved).sort((a, b) => a - b)
    this.#wanted = new Set()
    if (chunks.length === 0) return
    const saved = await this.#slots.save(this.#catalog.contents.generation, this.#contentsOf(chunks))
    await this.#slots.release(saved.flatMap((one) => (this.#adopt(one) ? [] : one.reference)))
  }

  /** Each content is valid until the next is requested. */
  async *#contentsOf(chunks: number[]): AsyncGenerator<[number, Uint8Array]> {
    const { image } = this.#disk
    const { chunkBytes } = this.sizes
    const buffer = new Uint8Array(Math.min(chunks.length, windowChunks) * chunkBytes)
    for (const { first, count } of runsOf(chunks, windowChunks)) {
      const run = buffer.subarray(0, count * chunkBytes)
      if ((await image.nextData(first * chunkBytes)) >= (first + count) * chunkBytes) run.fill(0)
      else await image.read(first * chunkBytes, run)
      for (let at = 0; at < count; at++) yield [first + at, run.subarray(at * chunkBytes, (at + 1) * chunkBytes)]
    }
  }
}

const missing = (name: string): MirrorError => new MirrorError('invalid-request', `there is no snapshot ${name}`)
