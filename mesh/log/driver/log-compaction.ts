import type { Clock } from '../../clock/clock.ts'
import type { Index } from '../../raft/entry.ts'
import type { SnapshotMetadata } from '../../raft/message.ts'
import type { Raft } from '../../raft/raft.ts'
import type { Operations } from '../operations/operations.ts'
import type { LogWrite, RaftLog } from '../raft-log/raft-log.ts'
import { EntryRetention } from './entry-retention.ts'

export type DurableOperations = Pick<Operations, 'durableLength' | 'writeNow'>

interface LogCompactionOptions {
  log: Pick<RaftLog, 'base' | 'compact'>
  operations: DurableOperations
  clock: Clock
  maxKeptBytes?: number
}

type RaftState = Pick<Raft, 'tail' | 'snapshotMetadata'>

/** Decides when applied entries leave the disk and the memory. */
export class LogCompaction {
  readonly #raft: RaftState
  readonly #options: LogCompactionOptions
  readonly #retention: EntryRetention

  constructor(raft: RaftState, options: LogCompactionOptions) {
    this.#raft = raft
    this.#options = options
    this.#retention = new EntryRetention(options.maxKeptBytes)
  }

  /** The position up to which this write may delete entries from the disk. They stay in memory for voters that lag. */
  obsoleteBefore({ entries: [first] }: LogWrite, applied: Index): SnapshotMetadata | undefined {
    // The log in memory may have changed since the write was queued. If both have this entry, they agree on all before it.
    if (first === undefined || this.#raft.snapshotMetadata(first.index)?.term !== first.term) return undefined
    return this.#raft.snapshotMetadata(Math.min(applied, this.#options.operations.durableLength, first.index - 1))
  }

  /** Call it after applying entries. Resolves with the new base of the log in memory, if it should get one. */
  async compact(applied: Index): Promise<Index | undefined> {
    const { log, operations, clock } = this.#options
    const { base, logBytes } = this.#raft.tail
    const { voters, outgoing, learners } = log.base.configuration
    const isAlone = voters.length + outgoing.length + learners.length === 1
    const droppable = this.#retention.droppableIndex(
      { base: base.index, applied, logBytes, isAlone },
      clock.monotonicMs(),
    )
    if (droppable <= base.index) return undefined
    if (operations.durableLength < droppable) operations.writeNow()
    const durable = Math.min(applied, operations.durableLength)
    const next = this.#raft.snapshotMetadata(Math.min(droppable, durable))
    if (next === undefined || next.index <= base.index) return undefined
    await log.compact(next, this.#raft.snapshotMetadata(durable))
    return next.index
  }
}
