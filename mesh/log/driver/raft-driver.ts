import type { Clock } from '../../clock/clock.ts'
import type { Logger } from '../../logger/logger.ts'
import type { ConfigurationTarget, Fork, Pairing } from '../../raft/configuration.ts'
import type { Effects, FeedSource, Leadership } from '../../raft/effects.ts'
import type { Entry, Index, LogPosition, NodeId } from '../../raft/entry.ts'
import type { Message, SnapshotMetadata } from '../../raft/message.ts'
import { defaultLimits, type Limits } from '../../raft/options.ts'
import { Raft, type RaftStatus } from '../../raft/raft.ts'
import { Refusal } from '../../raft/refusal.ts'
import { DeadlineTimer } from '../../raft/timer/deadline-timer.ts'
import { Durations } from '../durations.ts'
import { Gathering } from '../gathering.ts'
import type { RaftLog } from '../raft-log/raft-log.ts'
import { pathsOf, type Transport } from '../transport.ts'
import { afterTimeout } from './after-timeout.ts'
import { type DurableOperations, LogCompaction } from './log-compaction.ts'
import { mergeWrites } from './write-queue.ts'

interface RaftDriverOptions {
  id: NodeId
  log: RaftLog
  /** What the state below has applied. */
  applied: Index
  /** Uniform in [0, 1). */
  random: () => number
  clock: Clock
  logger: Logger
  limits?: Partial<Limits>
  /** Default 100 ms: with ten ticks an election timeout of at least a second. */
  tickMs?: number
  /** Default 16 MiB: entries kept in memory for voters that lag. */
  maxKeptBytes?: number
  /** What it knows about other nodes decides their timing. */
  transport: Transport
  send(message: Message): void
  /** The log must keep the entries whose operations are not durable yet. */
  operations: DurableOperations
  /** Committed entries in order; the next run comes when this one is done. */
  apply(entries: readonly Entry[]): Promise<void>
  /** Makes the state the one after this index, durably, before the log begins anew there. */
  install(snapshot: SnapshotMetadata): Promise<void>
  leadershipChanged?(leadership: Leadership): void
  /** A learner may take committed entries from peers, or gets them from the leader again, see `beginFeed`. */
  feedChanged?(source: FeedSource): void
  /** The node can take no further part; it is stopped already. */
  failed(error: Error): void
}

/** The outcome of a proposal. `lost` means that it was not committed, and `unknown` that it may have been. */
export type ProposalOutcome = LogPosition | Refusal | 'lost' | 'unknown'

const defaultTickMs = 100
const minElectionTicks = defaultLimits.electionTicks
/** The log is told what is committed along with a write, and no more often: that costs a write of two cores. */
const tellCommittedMs = 250

/** Does what the core asks for: disk, messages, applying; turns time and messages into its inputs. */
export class RaftDriver {
  readonly #options: RaftDriverOptions
  readonly #raft: Raft
  readonly #compaction: LogCompaction
  /** Of writes to the Raft log, until they are on the disk. */
  readonly writeDurations = new Durations()
  readonly #timer: DeadlineTimer
  #electionTicks: number
  readonly #gathering: Gathering
  /** The inputs of `beforeWrite` belong to the turn that is ending, and schedule no other. */
  #isEndingTurn = false
  #beforeWrite: (() => void) | undefined
  #writes: Effects[] = []
  #isWriting = false
  /** What is applied here, and when the log was last told. */
  #committed: Index = 0
  #toldCommittedMs = Number.NEGATIVE_INFINITY
  #applying: Promise<void> = Promise.resolve()
  readonly #proposals = new Map<Index, { term: number; settle: (outcome: ProposalOutcome) => void }>()
  #reads: { ticket: number; resolve: (index: Index) => void; reject: (error: Error) => void }[] = []
  #unasked: PromiseWithResolvers<Index> | undefined
  #stopped: Error | undefined

  private constructor(options: RaftDriverOptions, entries: Entry[]) {
    const { id, log, applied, random, limits, clock, tickMs = defaultTickMs } = options
    this.#options = options
    this.#gathering = new Gathering({
      clock,
      flush: () => this.#endTurn(),
      isUrgent: () => this.#unasked !== undefined,
    })
    const { base, hardState, committed } = log
    const paths = pathsOf(options.transport, tickMs)
    this.#raft = new Raft({ id, base, entries, hardState, applied, committed, random, limits, paths })
    this.#compaction = new LogCompaction(this.#raft, options)
    this.#electionTicks = limits?.electionTicks ?? minElectionTicks
    this.#timer = new DeadlineTimer(this.#raft, { clock, tickMs, after: afterTimeout, due: () => this.#tick() })
    // A sole voter elects itself at its first tick, which the start of its node waits for.
    this.#tick()
  }

  static async start(options: RaftDriverOptions): Promise<RaftDriver> {
    return new RaftDriver(options, await options.log.entries())
  }

  get status(): RaftStatus {
    return this.#raft.status
  }

  /** Never below ten ticks: heartbeats may be late. */
  setElectionTimeout(timeoutMs: number): void {
    const electionTicks = Math.max(Math.ceil(timeoutMs / (this.#options.tickMs ?? defaultTickMs)), minElectionTicks)
    if (electionTicks === this.#electionTicks) return
    this.#electionTicks = electionTicks
    this.#run(() => this.#raft.setElectionTicks(electionTicks))
  }

  /** Resolves once the command is committed and applied here, or it is clear that it is not. */
  propose(data: Uint8Array, mayWait = false): Promise<ProposalOutcome> {
    return new Promise((resolve) => {
      this.#run(() => {
        const proposed = this.#raft.propose(data, mayWait)
        if (proposed instanceof Refusal) return resolve(proposed)
        if (!this.#isEndingTurn) this.#gathering.proposed()
        this.#proposals.set(proposed.index, { term: proposed.term, settle: resolve })
      })
      if (this.#stopped !== undefined) resolve('unknown')
    })
  }

  /** Counts as a proposal. Calls `propose` once when proposals stop arriving, so that its entries join the next write. */
  beforeWrite(propose: () => void): void {
    this.#beforeWrite = propose
    this.#gathering.proposed()
  }

  /**
   * The index a linearizable read has to wait for. Waits as long as there is no leader. All who ask in one turn of the loop get
   * the same promise: the core is asked at its end, so after each of them.
   */
  readIndex(): Promise<Index> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped)
    this.#unasked ??= Promise.withResolvers()
    this.#gathering.schedule()
    return this.#unasked.promise
  }

  transferLeadership(to: NodeId): Refusal | undefined {
    return this.#run(() => this.#raft.transferLeadership(to))
  }

  proposeConfiguration(target: ConfigurationTarget): LogPosition | Refusal | undefined {
    return this.#run(() => this.#raft.proposeConfiguration(target))
  }

  takeOver(granted: Pairing, fork?: Fork): boolean {
    return this.#run(() => this.#raft.takeOver(granted, fork)) === true
  }

  /** Resolves when nothing is applied any more: peers give what is committed, and `fed` says how far. False: not now. */
  async beginFeed(): Promise<boolean> {
    const isBegun = this.#run(() => this.#raft.beginFeed()) === true
    await this.#applying
    return isBegun
  }

  /** Everything up to there is applied, and durable below. */
  fed(position: LogPosition): void {
    this.#run(() => this.#raft.fed(position))
  }

  declineFeed(): void {
    this.#run(() => this.#raft.declineFeed())
  }

  disconnected(node: NodeId): void {
    this.#run(() => this.#raft.disconnected(node))
  }

  reachable(node: NodeId): void {
    this.#run(() => this.#raft.reachable(node))
  }

  pulse(mayBeRoutine: boolean): void {
    this.#run(() => this.#raft.pulse(mayBeRoutine))
  }

  setProposing(node: NodeId, isProposing: boolean): void {
    this.#run(() => this.#raft.setProposing(node, isProposing))
  }

  proposalCommitted(peer: NodeId): void {
    this.#run(() => this.#raft.proposalCommitted(peer))
  }

  hurry(durationMs: number): void {
    this.#run(() => this.#raft.hurry(durationMs / (this.#options.tickMs ?? defaultTickMs)))
  }

  receive(message: Message): void {
    this.#run(() => this.#raft.step(message))
  }

  /** Waits for the writes and the applying under way. */
  async stop(error: Error = new Error('the log is closed')): Promise<void> {
    if (this.#stopped === undefined) {
      this.#stopped = error
      this.#timer.stop()
      for (const message of this.#raft.farewell()) this.#options.send(message)
      for (const { settle } of this.#proposals.values()) settle('unknown')
      for (const { reject } of this.#reads) reject(error)
      this.#unasked?.reject(error)
      this.#unasked = undefined
      this.#proposals.clear()
      this.#reads = []
    }
    await this.#applying
  }

  #tick(): void {
    this.#run(() => this.#timer.tick())
  }

  /** An input of the core. What follows from it waits for the end of this turn of the loop, together with others'. */
  #run<T>(act: () => T): T | undefined {
    if (this.#stopped !== undefined) return undefined
    try {
      this.#timer.pass()
      const result = act()
      if (!this.#isEndingTurn) this.#gathering.schedule()
      return result
    } catch (error) {
      this.fail(error as Error)
      return undefined
    }
  }

  #endTurn(): void {
    this.#isEndingTurn = true
    this.#beforeWrite?.()
    this.#beforeWrite = undefined
    this.#isEndingTurn = false
    try {
      this.#timer.pass()
      if (this.#unasked) this.#reads.push({ ticket: this.#raft.readIndex(), ...this.#unasked })
      this.#unasked = undefined
      while (this.#stopped === undefined) {
        const effects = this.#raft.takeEffects()
        if (effects === undefined) break
        this.#handle(effects)
      }
      if (this.#stopped === undefined) this.#timer.arm()
    } catch (error) {
      this.fail(error as Error)
    }
  }

  #handle(effects: Effects): void {
    const { sendNow, persist, send, apply, reads, feed, leadership } = effects
    for (const message of sendNow) {
      if (message.type === 'install-snapshot') {
        const { to, snapshot } = message
        this.#options.logger.info('a voter needs log entries that this node has compacted', {
          to,
          index: snapshot.index,
        })
      }
      this.#options.send(message)
    }
    if (persist !== undefined || (send.length > 0 && this.#isWriting)) {
      this.#writes.push(effects)
      if (!this.#isWriting) void this.#write()
    } else {
      for (const message of send) this.#options.send(message)
    }
    if (apply.length > 0) this.#apply(apply)
    if (reads !== undefined) this.#answerReads(reads.ticket, reads.index)
    if (feed !== undefined) this.#options.feedChanged?.(feed)
    if (leadership !== undefined) this.#leadershipChanged(leadership)
  }

  /** One write at a time; what comes meanwhile goes together into the next. */
  async #write(): Promise<void> {
    this.#isWriting = true
    try {
      while (this.#writes.length > 0 && this.#stopped === undefined) {
        const { write, taken } = mergeWrites(this.#writes)
        this.#writes.splice(0, taken.length)
        if (write.snapshot !== undefined) await this.#install(write.snapshot)
        const begunMs = this.#options.clock.monotonicMs()
        const isDue = begunMs - this.#toldCommittedMs >= tellCommittedMs
        if (isDue) this.#toldCommittedMs = begunMs
        write.obsolete = this.#compaction.obsoleteBefore(write, this.#committed)
        await this.#options.log.write(isDue ? { ...write, committed: this.#committed } : write)
        this.writeDurations.add(this.#options.clock.monotonicMs() - begunMs)
        if (this.#stopped !== undefined) return
        for (const { send } of taken) for (const message of send) this.#options.send(message)
        this.#run(() => this.#raft.persisted(taken.at(-1)!.sequence))
      }
    } catch (error) {
      this.fail(error as Error)
    } finally {
      this.#isWriting = false
    }
  }

  #apply(entries: readonly Entry[]): void {
    this.#applying = this.#applying.then(async () => {
      if (this.#stopped !== undefined) return
      try {
        await this.#options.apply(entries)
        const { index } = entries.at(-1)!
        this.#committed = index
        for (const entry of entries) this.#settle(entry)
        this.#run(() => this.#raft.applied(index))
        const base = this.#stopped === undefined ? await this.#compaction.compact(index) : undefined
        if (base !== undefined) this.#run(() => this.#raft.compact(base))
      } catch (error) {
        this.fail(error as Error)
      }
    })
  }

  #settle({ index, term }: Entry): void {
    const proposal = this.#proposals.get(index)
    if (proposal === undefined) return
    this.#proposals.delete(index)
    proposal.settle(proposal.term === term ? { index, term } : 'lost')
  }

  #answerReads(ticket: number, index: Index): void {
    const ready = this.#reads.filter((read) => read.ticket <= ticket)
    this.#reads = this.#reads.filter((read) => read.ticket > ticket)
    for (const { resolve } of ready) resolve(index)
  }

  #leadershipChanged(leadership: Leadership): void {
    const { role, term, leader } = leadership
    this.#options.logger.info('leadership', { role, term, leader: leader ?? 'nobody' })
    this.#options.leadershipChanged?.(leadership)
  }

  async #install(snapshot: SnapshotMetadata): Promise<void> {
    await this.#applying
    await this.#options.install(snapshot)
    for (const [index, { settle }] of this.#proposals) {
      if (index > snapshot.index) continue
      this.#proposals.delete(index)
      settle('unknown')
    }
  }

  /** Also when what is below can go no further. */
  fail(error: Error): void {
    if (this.#stopped !== undefined) return
    this.#options.logger.error('consensus stops on this node', { error: error.message })
    void this.stop(error)
    this.#options.failed(error)
  }
}
