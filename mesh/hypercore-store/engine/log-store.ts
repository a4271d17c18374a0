import { readFile } from 'node:fs/promises'
import type { Backend, ByteString, Cursor, KeyRange, Operation, View } from '../backend.ts'
import { type Damage, DamagedFile, isDamagedFile, type StorePoisoned } from '../damage.ts'
import { DiskThread } from '../disk-thread.ts'
import type { Manifest } from '../manifest.ts'
import { Memtable, type Slot } from '../memtable.ts'
import { defaultSizes, type StoreSizes } from '../sizes.ts'
import type { SystemError } from '../system-error.ts'
import { Compaction } from '../table/compaction.ts'
import type { Batch } from '../wal/commit-group.ts'
import { Log, type LogListener } from '../wal/log.ts'
import { type FoundSegment, type LogEnd, replay, type TornTail } from '../wal/replay.ts'
import { segmentHeaderBytes, segmentPath } from '../wal/segment.ts'
import { MergingCursor } from './cursor.ts'
import { DirectoryLock } from './directory-lock.ts'
import { owned } from './owned.ts'

export interface LogStoreOptions {
  /** Called when a torn tail was cut while the store was opened. */
  onTornTail?: (torn: TornTail) => void
  /** Called after each write of the log with how long its fsync took. */
  onSynced?: ((durationMs: number) => void) | undefined
  /** Called whenever a `get` or a merge finds a damaged block in a table. */
  onDamage?: ((damage: Damage) => void) | undefined
  /** For tests. */
  sizes?: StoreSizes
}

/** While the log is read at the start the loop is given back after this time. */
const replaySliceMs = 5

/**
 * An append-only log with group commit; what it says is held in memory until a thread has made a sorted table of it. See
 * DESIGN.md.
 */
export class LogStore implements Backend, LogListener {
  readonly #directory: string
  readonly #options: LogStoreOptions
  readonly #sizes: StoreSizes
  #lock: DirectoryLock | undefined
  #log: Log | undefined
  #compaction: Compaction | undefined
  #memtable = new Memtable()

  constructor(directory: string, options: LogStoreOptions = {}) {
    this.#directory = directory
    this.#options = options
    this.#sizes = options.sizes ?? defaultSizes
  }

  async open(): Promise<void> {
    this.#lock = await DirectoryLock.take(this.#directory)
    const thread = new DiskThread('mesh/hypercore-store/table/table.worker.ts')
    try {
      const found = await thread.call<{ manifest: Manifest; segments: number[] }>('open', this.#directory, this.#sizes)
      this.#compaction = await Compaction.open(this.#directory, thread, this.#sizes, found.manifest, {
        reuse: (segment) => this.#log?.reuse(segment),
        damaged: (damage) => this.#options.onDamage?.(damage),
        failed: (error) => this.#log?.poison(error),
      })
      await this.#openLog(found.manifest, found.segments, thread)
    } catch (error) {
      thread.terminate()
      await this.#compaction?.close()
      await this.#log?.close()
      await this.#lock.release()
      throw error
    }
  }

  async #openLog(manifest: Manifest, segments: number[], thread: DiskThread): Promise<void> {
    const found: FoundSegment[] = []
    for (const segment of segments.filter((number) => number >= manifest.firstSegment)) {
      const path = segmentPath(this.#directory, segment)
      found.push({ segment, path, bytes: await readFile(path) })
    }
    checkRow(this.#directory, found, manifest)
    const end = await this.#replay(found, manifest)
    if (end.torn !== undefined) this.#options.onTornTail?.(end.torn)
    this.#log = new Log(this.#directory, this.#sizes, end, this)
    // Beside the log's own preparations: the disk takes both at once.
    const synced = end.offset > segmentHeaderBytes ? thread.call('sync', end.segment) : undefined
    const unused = segments.filter((number) => number < manifest.firstSegment || number > end.segment)
    const next = unused.toSorted((a, b) => Math.abs(a - end.segment) - Math.abs(b - end.segment))
    const reusable = next.map((segment) => segmentPath(this.#directory, segment))
    // Before the first write, because a reader of format 1 would misread what follows.
    const upgraded = manifest.format === 1 ? thread.call('upgrade') : undefined
    // A full disk, most likely: what is there can be read.
    const poison = (error: SystemError): void => this.#log!.poison(error)
    await Promise.all([synced, upgraded?.catch(poison), this.#log.open(end, reusable).catch(poison)])
    this.#compaction!.work()
  }

  async #replay(found: FoundSegment[], manifest: Manifest): Promise<LogEnd> {
    const batches = replay(found, manifest.sequence)
    let segment = manifest.firstSegment
    let sequence = manifest.sequence
    let sliceEndMs = performance.now() + replaySliceMs
    for (let next = batches.next(); ; next = batches.next()) {
      if (next.value !== undefined && next.value.segment > segment) {
        this.#freeze(segment, sequence)
        segment = next.value.segment
      }
      if (next.done === true) return { ...next.value, segment }
      if (next.value !== undefined) {
        sequence = next.value.sequence
        for (const operation of next.value.operations) this.#memtable.apply(operation)
      }
      if (performance.now() < sliceEndMs) continue
      await new Promise((resolve) => setImmediate(resolve))
      sliceEndMs = performance.now() + replaySliceMs
    }
  }

  #freeze(segment: number, sequence: number): void {
    this.#compaction!.add({ segment, sequence, memtable: this.#memtable })
    this.#memtable = new Memtable()
  }

  /** From the Log. */
  saved(batches: Batch[]): void {
    for (const { operations } of batches) {
      for (const operation of operations) {
        this.#memtable.apply(operation)
        if (operation.kind !== 'deleteRange') continue
        if (this.#compaction!.freed(operation.start, operation.end, this.#memtable.deleted)) this.#log?.rotate()
      }
    }
  }

  /** From the Log. */
  applied(operations: Operation[]): void {
    for (const operation of operations) this.#memtable.apply(operation)
  }

  /** From the Log. */
  synced(durationMs: number): void {
    this.#options.onSynced?.(durationMs)
  }

  /** From the Log. */
  segmentBegun(segment: number, sequence: number): void | Promise<void> {
    this.#freeze(segment - 1, sequence)
    this.#compaction!.work()
    return this.#compaction!.room()
  }

  /** From the Log. */
  failed(_error: StorePoisoned): void {
    this.#compaction!.stop()
  }

  write(operations: Operation[], hint: boolean): Promise<void> {
    return this.#log!.write(owned(operations), hint)
  }

  get(key: ByteString): Buffer | null | Promise<Buffer | null> {
    return read(this.#memtable, this.#compaction!, key, this.#options)
  }

  view(): View {
    return new LogView(this.#memtable.snapshot(), this.#compaction!, this.#options)
  }

  async flush(): Promise<void> {
    await this.#log!.flush()
  }

  async compact(): Promise<void> {
    await this.#log!.scrub(async () => {
      this.#log!.rotate()
      await this.#log!.flush()
      await this.#compaction!.settleAll()
    })
  }

  /** Resolves when what was removed so far is given back, as far as it is due, and no thread is at work. */
  async settled(): Promise<void> {
    await this.#log!.flush()
    await this.#compaction!.idle()
  }

  async close(): Promise<void> {
    try {
      if (this.#log?.failure === undefined) await this.#log?.flush()
    } finally {
      await this.#compaction?.close()
      await this.#log?.close()
      await this.#lock?.release()
    }
  }
}

/** Asks the newest first. */
function read(
  memtable: Memtable,
  { frozen, version }: Pick<Compaction, 'frozen' | 'version'>,
  key: ByteString,
  options: LogStoreOptions,
): Buffer | null | Promise<Buffer | null> {
  let slot = memtable.get(key)
  for (let index = frozen.length - 1; slot === undefined && index >= 0; index--) slot = frozen[index]!.memtable.get(key)
  if (slot !== undefined) return own(slot)
  const found = version.get(key)
  if (!(found instanceof Promise)) return own(found)
  version.retain()
  const report = (error: unknown): never => {
    if (isDamagedFile(error)) options.onDamage?.(error)
    throw error
  }
  return found.then(own, report).finally(() => version.release())
}

function own(slot: Slot): Buffer | null {
  return slot === null ? null : Buffer.from(slot)
}

class LogView implements View {
  readonly #memtable: Memtable
  readonly #older: Pick<Compaction, 'frozen' | 'version'>
  readonly #options: LogStoreOptions

  constructor(memtable: Memtable, { frozen, version }: Compaction, options: LogStoreOptions) {
    this.#options = options
    this.#memtable = memtable
    this.#older = { frozen, version: version.retain() }
  }

  get(key: ByteString): Buffer | null | Promise<Buffer | null> {
    return read(this.#memtable, this.#older, key, this.#options)
  }

  scan(range: KeyRange, reverse: boolean): Cursor {
    const { frozen, version } = this.#older
    const memtables = [this.#memtable, ...frozen.map(({ memtable }) => memtable).reverse()]
    return MergingCursor.over(memtables, version.recent, version.settled, range, reverse)
  }

  release(): void {
    this.#older.version.release()
  }
}

/** The log's files must follow one another. */
function checkRow(directory: string, found: FoundSegment[], { firstSegment, sequence }: Manifest): void {
  const count = Math.max(found.length, sequence > 0 ? 1 : 0)
  for (let index = 0; index < count; index++) {
    if (found[index]?.segment === firstSegment + index) continue
    throw new DamagedFile(segmentPath(directory, firstSegment + index), 0, 'this log file is missing')
  }
}
