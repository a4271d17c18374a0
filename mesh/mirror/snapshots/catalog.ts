/** The start of a snapshot store: two copies of the list of snapshots and of the owner's notes. */
import { MirrorError } from '../error.ts'
import type { Disk } from './areas.ts'

export interface ListedSnapshot {
  /** Increases with each snapshot, and is never used again. */
  id: number
  /** With the time at which each was given. The snapshot ends with its last name. */
  names: { name: string; createdAtMs: number }[]
}

export interface Contents {
  /** The highest ID so far. */
  generation: number
  /** Oldest first. */
  snapshots: ListedSnapshot[]
  notes: Record<string, string>
}

type Stored = Contents & { revision: number }

export class Catalog {
  readonly #disk: Disk
  readonly #copyBytes: number
  #stored: Stored
  /** The copy that is known to be durable. The next update must not begin with it. */
  #durable: number

  private constructor(disk: Disk, copyBytes: number, stored: Stored, durable: number) {
    this.#disk = disk
    this.#copyBytes = copyBytes
    this.#stored = stored
    this.#durable = durable
  }

  static async open(disk: Disk, copyBytes: number): Promise<Catalog> {
    const copies = [Buffer.alloc(copyBytes), Buffer.alloc(copyBytes)]
    for (const [index, copy] of copies.entries()) await disk.store.read(index * copyBytes, copy)
    const [first, second] = copies.map(decode)
    const newest = (first?.revision ?? 0) >= (second?.revision ?? 0) ? first : second
    // The very first update may have been torn.
    if (!newest && copies.every((copy) => copy[0] !== 0))
      throw new MirrorError('unreadable', "the list of the image's snapshots is damaged; use the volume's other image")
    const empty = { revision: 0, generation: 0, snapshots: [], notes: {} }
    return new Catalog(disk, copyBytes, newest ?? empty, newest === second ? 1 : 0)
  }

  /** Changes only when the update is durable. */
  get contents(): Readonly<Contents> {
    return this.#stored
  }

  /** Calls must not overlap. */
  async update(changes: Partial<Contents>): Promise<void> {
    const stored = { ...this.#stored, ...changes, revision: this.#stored.revision + 1 }
    const json = JSON.stringify(stored)
    const line = Buffer.from(`skein-snapshots 1 ${Bun.hash.crc32(json)} ${json}\n`)
    if (line.length > this.#copyBytes)
      throw new MirrorError('out-of-range', `an image's list of snapshots is limited to ${this.#copyBytes} bytes`)
    const [first, second] = [1 - this.#durable, this.#durable]
    await this.#disk.store.write(first * this.#copyBytes, line)
    await this.#disk.flush()
    this.#durable = first
    // Only against later damage, so the next flush is soon enough.
    await this.#disk.store.write(second * this.#copyBytes, line)
    this.#stored = stored
  }
}

/** Undefined if the copy is damaged or empty. Throws if a later release wrote it. */
function decode(copy: Buffer): Stored | undefined {
  const line = copy.toString('utf8', 0, Math.max(0, copy.indexOf('\n')))
  const [, format, checksum, json = ''] = /^skein-snapshots (\d+) (\d+) (.*)$/s.exec(line) ?? []
  if (Number(checksum) !== Bun.hash.crc32(json)) return undefined
  if (format !== '1') throw new MirrorError('unreadable', `the image's snapshots have format ${format}; upgrade Skein`)
  return JSON.parse(json) as Stored
}
