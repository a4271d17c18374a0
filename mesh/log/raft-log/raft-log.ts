import type CoreStorage from 'hypercore-storage'
import { decodeConfiguration } from '../../raft/configuration.ts'
import type { Entry, HardState, Index } from '../../raft/entry.ts'
import type { SnapshotMetadata } from '../../raft/message.ts'
import { CoreLog } from './core-log.ts'
import { dropEncoding } from './entry-codec.ts'
import type { LogFormat, LogWrite, RaftLogOptions } from './log-format.ts'
import { PlainLog } from './plain-log.ts'

/**
 * A voter's own log on disk. It is a `CoreLog` until `upgrade`, and a `PlainLog` afterwards. After a failed write the disk's content
 * is unknown, so every later write fails with the same cause.
 */
export class RaftLog {
  readonly #options: RaftLogOptions
  #stored: LogFormat
  #busy: Promise<unknown> = Promise.resolve()
  #failure: Error | undefined

  private constructor(options: RaftLogOptions, stored: LogFormat) {
    this.#options = options
    this.#stored = stored
  }

  /** Opens the log of this directory, or creates one. Throws if it belongs to another cluster, is newer or is damaged. */
  static async open(options: RaftLogOptions): Promise<RaftLog> {
    if (!(await PlainLog.exists(options.storage, options.secret)))
      return new RaftLog(options, await CoreLog.open(options))
    const stored = await PlainLog.open(options)
    // A crash may have interrupted the upgrade.
    await CoreLog.remove(options)
    return new RaftLog(options, stored)
  }

  /** Whether this directory has a log of this node, of whichever cluster. */
  static async exists(storage: CoreStorage, secret: Uint8Array): Promise<boolean> {
    return (await PlainLog.exists(storage, secret)) || CoreLog.exists(storage, secret)
  }

  get isUpgraded(): boolean {
    return this.#stored instanceof PlainLog
  }

  get hardState(): HardState {
    return this.#stored.hardState
  }

  get base(): SnapshotMetadata {
    return this.#stored.base
  }

  /** What was known to be committed at one of the last writes. */
  get committed(): Index {
    return Math.min(Math.max(this.#stored.committed, this.base.index), this.lastIndex)
  }

  get lastIndex(): Index {
    return this.#stored.lastIndex
  }

  /** Every entry after the base, in order. No write may be in progress. Throws Damaged if an entry is missing or misplaced. */
  entries(): Promise<Entry[]> {
    return this.#stored.entries()
  }

  /** Resolves when all of it is durable; none of it is otherwise. Writes happen in the order of their calls. */
  async write(write: LogWrite): Promise<void> {
    await this.#next(() => {
      const previous = write.snapshot?.index ?? Math.min((write.truncateFrom ?? Infinity) - 1, this.lastIndex)
      const [first] = write.entries
      if (first && first.index !== previous + 1) throw new Error(`entry ${first.index} cannot follow entry ${previous}`)
      return this.#stored.write(write)
    })
    for (const entry of write.entries) dropEncoding(entry)
  }

  /** Deletes the entries up to `base`, or up to `furthest` if that is cheaper. The state must be durable up to `furthest`. */
  async compact(base: SnapshotMetadata, furthest = base): Promise<void> {
    // The usual case after the upgrade. The caller need not wait for the write in progress.
    if (base.index <= this.base.index) return
    await this.#next(async () => {
      if (base.index <= this.base.index) return
      if (furthest.index < base.index || furthest.index > this.lastIndex)
        throw new Error(`cannot compact up to ${furthest.index}: the log ends at ${this.lastIndex}`)
      await this.#stored.compact(base, furthest)
    })
  }

  /**
   * Keeps only the entries after this index, up to which the state must be durable. The index may be beyond the log, as on a learner
   * that is fed by a peer.
   */
  discardThrough(applied: Index): Promise<void> {
    return this.#next(async () => {
      let { base } = this
      const entries = await this.entries()
      for (const { index, term, kind, data } of entries.filter(({ index }) => index <= applied)) {
        base = { index, term, configuration: kind === 'configuration' ? decodeConfiguration(data) : base.configuration }
      }
      await this.#stored.write({ snapshot: base, entries: entries.filter(({ index }) => index > applied) })
    })
  }

  /** Switches the log and its storage to the format of feature level 8, which earlier releases refuse. The content stays the same. */
  upgrade(): Promise<void> {
    return this.#next(async () => {
      if (this.isUpgraded) return
      const old = this.#stored
      const { hardState, base, committed, lastIndex } = this
      this.#stored = await PlainLog.create(
        this.#options,
        { hardState, base, committed, lastIndex },
        await old.entries(),
      )
      await old.close()
      await CoreLog.remove(this.#options)
    })
  }

  async close(): Promise<void> {
    await this.#busy
    this.#failure ??= new Error('the Raft log is closed')
    await this.#stored.close()
  }

  #next<T>(act: () => Promise<T>): Promise<T> {
    const done = this.#busy.then(() => {
      if (this.#failure !== undefined) throw this.#failure
      return act()
    })
    this.#busy = done.catch((error: Error) => {
      this.#failure ??= new Error(`the Raft log cannot be written: ${error.message}`, { cause: error })
    })
    return done
  }
}

/** The term of a log's entry, or of its base; undefined when it has neither. */
export async function termAt(log: RaftLog, index: number): Promise<number | undefined> {
  if (index === log.base.index) return log.base.term
  return (await log.entries()).find((entry) => entry.index === index)?.term
}
