import type { ByteString } from '../backend.ts'
import { blockPrefixOf } from '../core-keys.ts'
import type { Damage } from '../damage.ts'
import type { DiskThread } from '../disk-thread.ts'
import type { Manifest } from '../manifest.ts'
import type { Memtable } from '../memtable.ts'
import type { RangeSet } from '../range-set.ts'
import type { StoreSizes } from '../sizes.ts'
import type { SystemError } from '../system-error.ts'
import { BlockCache } from './block-cache.ts'
import { Table } from './table.ts'
import { Version } from './version.ts'

/** A full log segment and its contents. */
interface Frozen {
  segment: number
  /** Of its last batch. */
  sequence: number
  memtable: Memtable
}

interface CompactionListener {
  /** The segment is in a table: its file may be written over. */
  reuse(segment: number): void
  /** A merge found a damaged block, and kept it. */
  damaged(damage: Damage): void
  failed(error: SystemError): void
}

/** Writers wait while more segments than this wait to become tables. */
const maxFrozen = 3
/** The number of flushed segments that triggers a merge into the compacted (`settled`) tables. */
const maxRecentSegments = 4
/** So does this number of recent tables, including those that hold only blocks. */
const maxRecentTables = 12
/** More ranges than this make a memtable slow. */
const maxSpans = 2048

/** Flushes full log segments to sorted tables and merges the tables, in a worker thread. */
export class Compaction {
  readonly #directory: string
  readonly #thread: DiskThread
  readonly #cache: BlockCache
  readonly #sizes: StoreSizes
  readonly #listener: CompactionListener
  #frozen: readonly Frozen[] = []
  #version = new Version([], [])
  #freeableBytes = 0
  /** A merge is due however few the recent tables are. */
  #mergeDue = false
  #rotating = false
  #working: Promise<void> | undefined
  #stopped = false
  #waitingForRoom: PromiseWithResolvers<void> | undefined

  private constructor(directory: string, thread: DiskThread, sizes: StoreSizes, listener: CompactionListener) {
    this.#directory = directory
    this.#thread = thread
    this.#sizes = sizes
    this.#cache = new BlockCache(sizes.cacheBytes)
    this.#listener = listener
  }

  static async open(
    directory: string,
    thread: DiskThread,
    sizes: StoreSizes,
    manifest: Manifest,
    listener: CompactionListener,
  ): Promise<Compaction> {
    const compaction = new Compaction(directory, thread, sizes, listener)
    await compaction.#adopt(manifest)
    return compaction
  }

  /** Oldest first; never changed in place. */
  get frozen(): readonly Frozen[] {
    return this.#frozen
  }

  get version(): Version {
    return this.#version
  }

  add(frozen: Frozen): void {
    this.#frozen = [...this.#frozen, frozen]
    this.#mergeDue ||= this.#rotating
    this.#rotating = false
  }

  /**
   * Call after a range deletion. `deleted` holds the ranges that the memtable hides. Returns true if so much space can
   * be reclaimed that the log should start a new segment.
   */
  freed(start: ByteString, end: ByteString, deleted: RangeSet): boolean {
    this.#freeableBytes += this.#version.bytesWithin(start, end)
    if (this.#rotating) return false
    if (this.#freeableBytes > this.#sizes.freeableBytes) {
      // The same keys may have been counted before.
      const hidden = [deleted, ...this.#frozen.map(({ memtable }) => memtable.deleted)]
      this.#freeableBytes = this.#version.hiddenBytes(hidden)
    }
    this.#rotating = this.#freeableBytes > this.#sizes.freeableBytes || deleted.spans.length > maxSpans
    return this.#rotating
  }

  /** Backpressure for the log: returns undefined if it may continue at once. */
  room(): Promise<void> | undefined {
    if (this.#frozen.length <= maxFrozen || this.#stopped) return undefined
    this.#waitingForRoom ??= Promise.withResolvers()
    return this.#waitingForRoom.promise
  }

  work(): void {
    this.#working ??= this.#work()
  }

  /** Flushes all frozen segments and merges all recent tables. */
  async settleAll(): Promise<void> {
    this.#mergeDue = true
    while (!this.#stopped && (this.#mergeDue || this.#frozen.length > 0)) {
      this.work()
      await this.#working
    }
  }

  /** Resolves when nothing is under way. */
  async idle(): Promise<void> {
    while (this.#working !== undefined) await this.#working
  }

  stop(): void {
    this.#stopped = true
    this.#waitingForRoom?.resolve()
    this.#waitingForRoom = undefined
  }

  /** Closes after the step in progress. */
  async close(): Promise<void> {
    this.stop()
    await this.#working
    this.#thread.terminate()
    this.#version.release()
  }

  async #work(): Promise<void> {
    // Not before work() has noted that this runs.
    await undefined
    try {
      while (!this.#stopped) {
        const [oldest] = this.#frozen
        if (isMergeDue(this.#version.recent)) await this.#merge()
        else if (oldest !== undefined) await this.#flush(oldest)
        else if (this.#mergeDue) await this.#merge()
        else break
      }
    } catch (error) {
      this.stop()
      this.#listener.failed(error as SystemError)
    }
    this.#working = undefined
  }

  async #flush({ segment, sequence }: Frozen): Promise<void> {
    const manifest = await this.#thread.call<Manifest>('flush', sequence)
    await this.#adopt(manifest)
    this.#frozen = this.#frozen.slice(1)
    this.#listener.reuse(segment)
    if (this.#frozen.length <= maxFrozen) {
      this.#waitingForRoom?.resolve()
      this.#waitingForRoom = undefined
    }
  }

  async #merge(): Promise<void> {
    // The deletions that made the merge due may still be in a frozen segment.
    this.#mergeDue &&= this.#frozen.length > 0
    this.#freeableBytes = 0
    const { manifest, damage } = await this.#thread.call<{ manifest: Manifest; damage: Damage[] }>('merge')
    await this.#adopt(manifest)
    for (const found of damage) this.#listener.damaged(found)
  }

  /** Opens the tables that are new. */
  async #adopt({ recent, settled }: Manifest): Promise<void> {
    const before = this.#version
    const known = new Map([...before.recent, ...before.settled].map((table) => [table.id, table]))
    const table = async (id: number): Promise<Table> => known.get(id) ?? Table.open(this.#directory, id, this.#cache)
    const next = new Version(await Promise.all(recent.map(table)), await Promise.all(settled.map(table)))
    this.#version = next
    before.release()
  }
}

function isMergeDue(recent: readonly Table[]): boolean {
  const segments = recent.filter(({ first }) => blockPrefixOf(first) === '').length
  return segments >= maxRecentSegments || recent.length >= maxRecentTables
}
