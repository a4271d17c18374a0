import type { Clock } from '../../clock/clock.ts'
import type { NodeId } from '../../raft/entry.ts'
import { compactStorageLevel } from '../codec/feature-level.ts'
import type { ProposalOutcome, RaftDriver } from '../driver/raft-driver.ts'
import type { Transport } from '../transport.ts'
import { CommitBatches } from './commit-batches.ts'
import { type Datagram, encodeDatagram } from './datagram.ts'
import { DeferredProposals, maxDeferMs } from './deferred-proposals.ts'
import { ForwardedProposals } from './forwarded-proposals.ts'
import { Proposer } from './proposer.ts'

interface ProposalsOptions {
  id: NodeId
  clock: Clock
  transport: Transport
  /** See `MemberLogOptions`. */
  mayWait?(payload: Uint8Array): boolean
  mayDelay?(payload: Uint8Array): boolean
  batchClassOf?(payload: Uint8Array): string | undefined
  featureLevel(): number
  driver(): Pick<RaftDriver, 'setProposing' | 'proposalCommitted' | 'beforeWrite'>
  /** Adds a timestamp and appends to the log of this node, which is the leader. */
  append(payload: Uint8Array, mayWait: boolean): Promise<ProposalOutcome>
  /** Throws when the log is closed or has failed. */
  assertOpen(): void
}

/** The path of proposals from any node to the leader's log. It tells the core who waits, for alarms and receipts. */
export class Proposals {
  readonly #options: ProposalsOptions
  readonly #proposer: Proposer
  readonly #deferred: DeferredProposals
  readonly #batches: CommitBatches
  readonly #forwarded: ForwardedProposals
  /** The number of proposals that each node waits for. */
  readonly #waiting = new Map<NodeId, number>()

  constructor(options: ProposalsOptions) {
    const { id, clock, transport, driver, append, batchClassOf, assertOpen } = options
    this.#options = options
    this.#batches = new CommitBatches({ append, batchClassOf, beforeWrite: (seal) => driver().beforeWrite(seal) })
    this.#deferred = new DeferredProposals({
      propose: (payload, mayWait) => this.#append(payload, mayWait),
      mayWait: (payload) => this.#mayWait(payload),
    })
    this.#forwarded = new ForwardedProposals({
      clock,
      propose: (payload, from) => this.#track(from, payload, this.#deferred.propose(payload)),
      answer: (to, number, outcome) => {
        if (outcome === 'committed') driver().proposalCommitted(to)
        transport.send(to, encodeDatagram({ kind: 'outcome', number, outcome }))
      },
    })
    this.#proposer = new Proposer({
      id,
      clock,
      send: (to, datagram) => transport.send(to, encodeDatagram(datagram)),
      queuedBytes: (to) => transport.queuedBytes?.(to) ?? 0,
      proposeHere: (payload) => this.#deferred.propose(payload),
      forwarding: (payload, outcome) => this.#track(id, payload, outcome),
      assertOpen,
    })
  }

  /** See `Proposer.propose`. */
  propose(payload: Uint8Array, timeoutMs: number): Promise<void> {
    return this.#proposer.propose(payload, timeoutMs)
  }

  receive(from: NodeId, datagram: Exclude<Datagram, { kind: 'raft' }>): void {
    if (datagram.kind === 'proposal') {
      void this.#forwarded.take(from, datagram.number, datagram.payload)
      return
    }
    if (datagram.outcome === 'committed') this.#options.driver().proposalCommitted(from)
    this.#proposer.answered(datagram.number, datagram.outcome)
  }

  leadershipChanged(leader: NodeId | null): void {
    // Not within Raft's own turn.
    setImmediate(() => this.release())
    this.#proposer.leadershipChanged(leader)
  }

  /** Proposes everything that the leader has deferred. */
  release(): void {
    this.#deferred.release()
    this.#batches.seal()
  }

  #append(payload: Uint8Array, wasDeferred: boolean): Promise<ProposalOutcome> {
    const { mayDelay, featureLevel, append } = this.#options
    const mayWait = wasDeferred || mayDelay?.(payload) === true
    // Below that level, readers take a block for a single payload. An upgraded or new log is there until its level is raised.
    return featureLevel() < compactStorageLevel ? append(payload, mayWait) : this.#batches.propose(payload, mayWait)
  }

  #mayWait(payload: Uint8Array): boolean {
    return this.#options.mayWait?.(payload) ?? false
  }

  /** Both ends know that the leader defers some proposals, so neither an alarm nor a receipt is due in that time. */
  #track<T>(node: NodeId, payload: Uint8Array, outcome: Promise<T>): Promise<T> {
    let isCounted = false
    const count = (): void => {
      isCounted = true
      this.#count(node, 1)
    }
    const timer = this.#mayWait(payload) ? setTimeout(count, maxDeferMs) : void count()
    const end = (): void => {
      clearTimeout(timer)
      if (isCounted) this.#count(node, -1)
    }
    outcome.then(end, end)
    return outcome
  }

  #count(node: NodeId, change: number): void {
    const count = (this.#waiting.get(node) ?? 0) + change
    if (count === 0) this.#waiting.delete(node)
    else this.#waiting.set(node, count)
    this.#options.driver().setProposing(node, count > 0)
  }
}
