import type { Clock } from '../clock/clock.ts'
import { raftTickMs, siteHeartbeatMs, siteRequestMs } from '../clock/mesh-timing.ts'
import { Signal } from '../concurrency/signal.ts'
import type { Effects, ReadyReads } from '../raft/effects.ts'
import type { Entry, Index, NodeId } from '../raft/entry.ts'
import type { Message } from '../raft/message.ts'
import { Raft } from '../raft/raft.ts'
import { DeadlineTimer } from '../raft/timer/deadline-timer.ts'
import { StoreError } from '../store/store.ts'
import { type LogFile, withWrite } from './log-file.ts'
import { type Body, randomSuffix } from './message.ts'
import { decodeCommand, encodeCommand, maxKindBytes, type RecordChange, Records } from './records.ts'

interface ReplicaOptions {
  file: LogFile
  clock: Clock
  send(to: NodeId, body: Body): void
  /** The records, the leader or the voters may have changed. */
  changed(): void
  /** The disk has failed, and the replica has stopped. */
  failed(error: Error): void
}

/** A leader whose disk hangs must fall silent, or its heartbeats would keep its partner from taking over. */
const hungWriteMs = 15_000
const heartbeatTicks = siteHeartbeatMs / raftTickMs
const limits = { slowVoterTicks: heartbeatTicks, slowLearnerTicks: heartbeatTicks, maxUncommittedEntries: 1024 }
const paths = { roundTripTicks: () => undefined, isLocal: () => true }

/** Drives Raft on one file, and applies its entries to the records. */
export class Replica {
  readonly raft: Raft
  records: Records
  readonly #options: ReplicaOptions
  readonly #timer: DeadlineTimer
  readonly #progress = new Signal()
  /** Of this node's pending commands: the version, or the refusal. */
  readonly #outcomes = new Map<string, Index | StoreError | undefined>()
  #writing = Promise.resolve()
  #applied: Index
  #reads: ReadyReads = { ticket: 0, index: 0 }
  #isStopped = false

  constructor(options: ReplicaOptions) {
    const { id, base, entries, hardState, records, commit } = options.file.stored
    this.#options = options
    this.records = new Records(JSON.parse(records))
    this.#apply(entries.filter(({ index }) => index <= commit))
    this.#applied = commit
    this.raft = new Raft({ id, base, entries, hardState, applied: commit, random: Math.random, limits, paths })
    this.#timer = new DeadlineTimer(this.raft, {
      clock: options.clock,
      tickMs: raftTickMs,
      due: () => this.input(() => this.#timer.tick()),
      after(delayMs, act) {
        const timer = setTimeout(act, delayMs)
        return () => clearTimeout(timer)
      },
    })
    this.#timer.arm()
  }

  /** Calls the core, and handles the effects. Does nothing once stopped. */
  input<T>(call: (raft: Raft) => T, snapshotRecords?: string): T | undefined {
    if (this.#isStopped) return undefined
    this.#timer.pass()
    const result = call(this.raft)
    const effects = this.raft.takeEffects()
    this.#timer.arm()
    if (effects) this.#handle(effects, snapshotRecords)
    return result
  }

  /** Throws if the sender's log contradicts this one. */
  receive({ raft: message, records, proposal }: Body): void {
    if (message?.to === this.#options.file.stored.id) this.input((raft) => raft.step(message), records)
    if (proposal) this.input((raft) => raft.propose(proposal))
  }

  async barrier(): Promise<void> {
    const ticket = this.input((raft) => raft.readIndex()) ?? Number.POSITIVE_INFINITY
    let index: Index | undefined
    const isCurrent = await this.#until(() => {
      if (this.#reads.ticket >= ticket) index ??= this.#reads.index
      return index !== undefined && this.#applied >= index
    })
    if (!isCurrent) throw new StoreError('NoQuorum', `the log of site ${this.#options.file.stored.site} has no quorum`)
  }

  async commit(changes: readonly RecordChange[]): Promise<number> {
    const id = randomSuffix()
    const proposal = encodeCommand({ id, changes })
    if (proposal.length > maxKindBytes)
      throw new StoreError('TooLarge', `a write to the site log has at most ${maxKindBytes} bytes`)
    // A command is sent only once, so a leader must be found first.
    await this.barrier()
    const { role, leader } = this.raft.status
    this.#outcomes.set(id, undefined)
    if (role === 'leader') this.receive({ proposal })
    else if (leader !== null) this.#options.send(leader, { proposal })
    await this.#until(() => this.#outcomes.get(id) !== undefined)
    const outcome =
      this.#outcomes.get(id) ?? new StoreError('Unknown', 'the site log did not confirm the write in time')
    this.#outcomes.delete(id)
    if (outcome instanceof StoreError) throw outcome
    return outcome
  }

  /** Resolves when the file is no longer written. */
  stop(): Promise<void> {
    this.#isStopped = true
    this.#timer.stop()
    this.#progress.notify()
    return this.#writing
  }

  async #until(holds: () => boolean): Promise<boolean> {
    const { clock } = this.#options
    const endMs = clock.monotonicMs() + siteRequestMs
    while (!holds() && !this.#isStopped && clock.monotonicMs() < endMs)
      await this.#progress.next(Math.ceil(endMs - clock.monotonicMs()))
    return holds()
  }

  #handle(effects: Effects, snapshotRecords: string | undefined): void {
    for (const message of effects.sendNow) this.#send(message)
    if (effects.reads) {
      this.#reads = effects.reads
      this.#progress.notify()
    }
    if (!effects.persist && !effects.leadership && effects.send.length + effects.apply.length === 0) return
    this.#writing = this.#writing
      .then(async () => {
        if (this.#isStopped) return
        const timer = setTimeout(() => this.#fail(new Error('the disk does not respond')), hungWriteMs)
        await this.#write(effects, snapshotRecords).finally(() => clearTimeout(timer))
      })
      .catch((error: Error) => this.#fail(error))
  }

  #fail(error: Error): void {
    void this.stop()
    this.#options.failed(error)
  }

  async #write({ sequence, persist, send, apply }: Effects, records: string | undefined): Promise<void> {
    const { file, changed } = this.#options
    const { snapshot, ...write } = persist ?? {}
    const commit = apply.at(-1)?.index
    if (snapshot) {
      await file.rewrite(
        withWrite({ ...file.stored, base: snapshot, records: records!, entries: [], commit: snapshot.index }, write),
      )
      this.records = new Records(JSON.parse(records!))
    } else if (persist || commit) {
      // With the commit index on disk, a restart takes back nothing that this node has acted on.
      await file.append({ ...write, commit })
    }
    this.#apply(apply)
    this.#applied = file.stored.commit
    for (const message of send) this.#send(message)
    this.input((raft) => {
      if (commit) raft.applied(commit)
      if (persist) raft.persisted(sequence)
    })
    this.#progress.notify()
    changed()
    if (commit && file.needsCompaction) await this.#compact(commit)
  }

  async #compact(index: Index): Promise<void> {
    const { file } = this.#options
    const base = this.raft.snapshotMetadata(index)
    if (base === undefined || this.#isStopped) return
    this.input((raft) => raft.compact(index))
    const entries = file.stored.entries.filter((entry) => entry.index > index)
    await file.rewrite({ ...file.stored, base, records: JSON.stringify(this.records.list()), entries })
  }

  #apply(entries: readonly Entry[]): void {
    for (const { kind, data, index } of entries) {
      if (kind !== 'command') continue
      const { id, changes } = decodeCommand(data)
      const refusal = this.records.apply(changes, index)
      if (this.#outcomes.has(id)) this.#outcomes.set(id, refusal ?? index)
    }
  }

  #send(message: Message): void {
    if (this.#isStopped) return
    const { send } = this.#options
    // Only the latest state exists, so it replaces the one that the core has named.
    const snapshot = message.type === 'install-snapshot' && this.raft.snapshotMetadata(this.#applied)
    if (snapshot) send(message.to, { raft: { ...message, snapshot }, records: JSON.stringify(this.records.list()) })
    else if (snapshot === false) send(message.to, { raft: message })
  }
}
