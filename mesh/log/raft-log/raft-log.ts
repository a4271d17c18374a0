import type CoreStorage from 'hypercore-storage'
import type { Operation } from '../../hypercore-store/backend.ts'
import { decodeConfiguration } from '../../raft/configuration.ts'
import type { Entry, HardState, Index } from '../../raft/entry.ts'
import type { SnapshotMetadata } from '../../raft/message.ts'
import { convertRaftLog } from './convert.ts'
import { hasCoreLog } from './core-log.ts'
import { dropEncoding } from './entry-codec.ts'
import { LogRecords, type LogSummary } from './log-records.ts'

export interface RaftLogOptions {
  /** Opened by the caller, who closes it after the log. */
  storage: CoreStorage
  /** 32 secret bytes of this node. A log that was written with other bytes is not found. */
  secret: Uint8Array
  /** The cluster's identity: a log of another cluster is refused. */
  cluster: string
  /** The base of a new log. Ignored if a log exists. */
  base: SnapshotMetadata
  /** Term and vote of a new log; none when absent. */
  hardState?: HardState
}

/** One atomic write, see `Persist` of mesh/raft. */
export interface LogWrite {
  hardState?: HardState
  /** The log restarts here; the state that it stands for must be durable already. */
  snapshot?: SnapshotMetadata
  truncateFrom?: Index
  entries: readonly Entry[]
  /** The commit index. It is stored with the entries, for a node that starts without a quorum. */
  committed?: Index
  /** A position before `entries` up to which the operations are durable. The log may make it its base. */
  obsolete?: SnapshotMetadata | undefined
}

/** Obsolete entries are deleted only after this much was written, because each deletion also stores the configuration. */
const minDeletedBytes = 16 * 1024

/** A voter's own log on disk. After a failed write the disk's content is unknown, so every later write fails with the same cause. */
export class RaftLog {
  readonly #records: LogRecords
  #summary: LogSummary
  #bytesSinceDeletion = 0
  #busy: Promise<unknown> = Promise.resolve()
  #failure: Error | undefined

  private constructor(records: LogRecords, summary: LogSummary) {
    this.#records = records
    this.#summary = summary
  }

  /** Opens the log of this directory, or creates one. Throws if it belongs to another cluster, is newer or is damaged. */
  static async open(options: RaftLogOptions): Promise<RaftLog> {
    const { storage, secret, cluster, base, hardState = { term: 0, votedFor: null } } = options
    // Not every caller has run the migrations, and a new log beside an old one would forget the vote.
    await convertRaftLog(storage, secret)
    const records = await LogRecords.in(storage, secret)
    const owner = await records.cluster()
    if (owner === undefined) {
      const summary = { hardState, base, committed: base.index, lastIndex: base.index }
      await records.create({ cluster, summary, entries: [] })
    } else if (owner !== cluster) {
      throw new Error(
        `the Raft log belongs to cluster ${owner}, but this node belongs to ${cluster}: the log was not opened`,
      )
    }
    return new RaftLog(records, await records.summary())
  }

  /** Whether this directory has a log of this node, of whichever cluster. */
  static async exists(storage: CoreStorage, secret: Uint8Array): Promise<boolean> {
    const records = await LogRecords.in(storage, secret)
    return (await records.cluster()) !== undefined || hasCoreLog(storage, secret)
  }

  get hardState(): HardState {
    return this.#summary.hardState
  }

  get base(): SnapshotMetadata {
    return this.#summary.base
  }

  /** What was known to be committed at one of the last writes. */
  get committed(): Index {
    return Math.min(Math.max(this.#summary.committed, this.base.index), this.lastIndex)
  }

  get lastIndex(): Index {
    return this.#summary.lastIndex
  }

  /** Every entry after the base, in order. No write may be in progress. Throws Damaged if an entry is missing or misplaced. */
  entries(): Promise<Entry[]> {
    return this.#records.entries(this.#summary)
  }

  /** Resolves when all of it is durable; none of it is otherwise. Writes happen in the order of their calls. */
  async write(write: LogWrite): Promise<void> {
    await this.#next(() => {
      const previous = write.snapshot?.index ?? Math.min((write.truncateFrom ?? Infinity) - 1, this.lastIndex)
      const [first] = write.entries
      if (first && first.index !== previous + 1) throw new Error(`entry ${first.index} cannot follow entry ${previous}`)
      return this.#write(write)
    })
    for (const entry of write.entries) dropEncoding(entry)
  }

  /** Deletes the entries up to `furthest`, unless those up to `base` are gone already. The state must be durable up to `furthest`. */
  async compact(base: SnapshotMetadata, furthest = base): Promise<void> {
    // The usual case. The caller need not wait for the write in progress.
    if (base.index <= this.base.index) return
    await this.#next(async () => {
      if (base.index <= this.base.index) return
      if (furthest.index < base.index || furthest.index > this.lastIndex)
        throw new Error(`cannot compact up to ${furthest.index}: the log ends at ${this.lastIndex}`)
      const records = this.#records
      const next: LogSummary = { ...this.#summary, base: furthest }
      await this.#save(next, [records.deleteEntries(this.base.index + 1, furthest.index), records.putState(next)])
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
      await this.#write({ snapshot: base, entries: entries.filter(({ index }) => index > applied) })
    })
  }

  async close(): Promise<void> {
    await this.#busy
    this.#failure ??= new Error('the Raft log is closed')
  }

  async #write({ hardState, snapshot, truncateFrom, entries, committed = 0, obsolete }: LogWrite): Promise<void> {
    const records = this.#records
    const before = this.#summary
    const operations: Operation[] = []
    let { base, lastIndex } = before
    if (snapshot !== undefined) {
      operations.push(records.deleteEntries(base.index + 1, lastIndex))
      base = snapshot
      lastIndex = snapshot.index
    } else if (truncateFrom !== undefined && truncateFrom <= lastIndex) {
      operations.push(records.deleteEntries(truncateFrom, lastIndex))
      lastIndex = truncateFrom - 1
    } else if (obsolete !== undefined && obsolete.index > base.index && this.#bytesSinceDeletion >= minDeletedBytes) {
      operations.push(records.deleteEntries(base.index + 1, obsolete.index))
      base = obsolete
      this.#bytesSinceDeletion = 0
    }
    for (const entry of entries) {
      operations.push(records.putEntry(entry))
      this.#bytesSinceDeletion += entry.data.byteLength
    }
    const next: LogSummary = {
      hardState: hardState ?? before.hardState,
      base,
      lastIndex: lastIndex + entries.length,
      committed: entries.length > 0 ? Math.max(committed, before.committed) : before.committed,
    }
    if (hardState !== undefined || base !== before.base) operations.push(records.putState(next))
    if (operations.length > 0) await this.#save(next, operations)
  }

  async #save(next: LogSummary, operations: Operation[]): Promise<void> {
    await this.#records.save(next, operations)
    this.#summary = next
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
