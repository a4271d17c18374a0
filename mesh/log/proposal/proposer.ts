import type { Clock } from '../../clock/clock.ts'
import { Semaphore } from '../../concurrency/semaphore.ts'
import { Signal } from '../../concurrency/signal.ts'
import type { NodeId } from '../../raft/entry.ts'
import { Refusal } from '../../raft/refusal.ts'
import { StoreError } from '../../store/store.ts'
import { maxWaitingBytes, maxWaitingProposals } from '../committed-log.ts'
import type { ProposalOutcome } from '../driver/raft-driver.ts'
import type { Datagram, Outcome } from './datagram.ts'
import { expiringNumber } from './expiry.ts'
import { Outbox } from './outbox.ts'

interface ProposerOptions {
  id: NodeId
  clock: Clock
  send(to: NodeId, datagram: Datagram): void
  /** What waits in the link to a node; absent: nothing ever does. */
  queuedBytes?(to: NodeId): number
  /** At this node itself, which leads. */
  proposeHere(payload: Uint8Array): Promise<ProposalOutcome>
  /** Told of each proposal that has to wait for another node: for the leader, or for one to appear. */
  forwarding?(payload: Uint8Array, done: Promise<void>): void
  /** Throws when the log is closed or has failed. */
  assertOpen(): void
  /** Default 2 s: a leader that has not answered is asked again. */
  askAgainMs?: number
}

/** Between two tries to find a leader, when none makes itself known meanwhile. */
const retryMs = 200
const defaultAskAgainMs = 2000

/** Brings payloads to whoever leads, again after a change of leader, until one commits them or their time is over. */
export class Proposer {
  readonly #options: ProposerOptions
  #leader: NodeId | null = null
  #waiting = 0
  #waitingBytes = 0
  readonly #semaphore = new Semaphore(maxWaitingBytes)
  /** Not from 0: a late answer to this node before it was started again is none to what it asks now. */
  #forwards = Math.floor(Math.random() * 2 ** 48)
  readonly #forwarded = new Map<number, { leader: NodeId; settle: (outcome: Outcome) => void }>()
  readonly #leaderChanged = new Signal()
  readonly #outbox: Outbox

  constructor(options: ProposerOptions) {
    this.#options = options
    this.#outbox = new Outbox(options.clock, options.queuedBytes ?? (() => 0))
  }

  /** What was sent to the last leader is not waited for any longer. */
  leadershipChanged(leader: NodeId | null): void {
    this.#leader = leader
    for (const forward of this.#forwarded.values()) if (forward.leader !== leader) forward.settle('unknown')
    this.#leaderChanged.notify()
  }

  /** The leader's answer to a forwarded proposal. */
  answered(number: number, outcome: Outcome): void {
    this.#forwarded.get(number)?.settle(outcome)
  }

  /** Rejects with a StoreError: Overloaded, TooLarge, NoQuorum (nothing was committed) or Unknown. */
  async propose(payload: Uint8Array, timeoutMs: number): Promise<void> {
    if (this.#waiting >= maxWaitingProposals) {
      throw new StoreError('Overloaded', `${this.#waiting} writes are already waiting to be committed: try again later`)
    }
    this.#waiting++
    const deadlineMs = this.#options.clock.monotonicMs() + timeoutMs
    // Those before it have deadlines too.
    const semaphore = this.#semaphore.acquire(payload.byteLength)
    if (semaphore !== undefined) await semaphore
    this.#waitingBytes += payload.byteLength
    try {
      const done = this.#proposeUntil(payload, deadlineMs)
      if (this.#leader !== this.#options.id) this.#options.forwarding?.(payload, done)
      await done
    } finally {
      this.#semaphore.release(payload.byteLength)
      this.#waitingBytes -= payload.byteLength
      this.#waiting--
    }
  }

  async #proposeUntil(payload: Uint8Array, deadlineMs: number): Promise<void> {
    const refusers = new Set<NodeId>()
    for (let isUnknown = false; ;) {
      // Once a leader may have taken it nobody is told that nothing was written: they would write it again.
      if (!isUnknown) this.#options.assertOpen()
      else if (this.#isClosed()) throw mayBeCommitted()
      const leader = this.#leader
      const outcome = leader === null ? 'not committed' : await this.#proposeAt(leader, payload, deadlineMs, refusers)
      if (outcome === 'committed') return
      if (outcome === 'overloaded' && !isUnknown) {
        throw new StoreError('Overloaded', 'too many writes are waiting to be committed: try again later')
      }
      if (outcome === 'too large') {
        throw new StoreError('TooLarge', `a write of ${payload.byteLength} bytes is too large`)
      }
      isUnknown ||= outcome === 'unknown'
      if (this.#options.clock.monotonicMs() >= deadlineMs) {
        if (isUnknown) throw mayBeCommitted()
        throw new StoreError('NoQuorum', 'no quorum responded in time, and nothing was written')
      }
      // A new leader gets the proposal at once.
      if (this.#leader === leader || this.#leader === null) await this.#leaderChanged.next(retryMs)
    }
  }

  #isClosed(): boolean {
    try {
      this.#options.assertOpen()
      return false
    } catch {
      return true
    }
  }

  /**
   * A leader that has lost its majority may never know: at the deadline the outcome is unknown.
   * @param refusers the nodes that have refused this proposal in time. Their clock may be ahead, so they get it without an expiry.
   */
  #proposeAt(leader: NodeId, payload: Uint8Array, deadlineMs: number, refusers: Set<NodeId>): Promise<Outcome> {
    const leftMs = Math.max(deadlineMs - this.#options.clock.monotonicMs(), 0)
    const { promise, resolve } = Promise.withResolvers<Outcome>()
    if (leader === this.#options.id) {
      const timer = setTimeout(() => resolve('unknown'), leftMs)
      void this.#options.proposeHere(payload).then((fate) => resolve(outcomeOf(fate)))
      return promise.finally(() => clearTimeout(timer))
    }
    const counter = ++this.#forwards
    const sizeBytes = this.#waitingBytes + (this.#options.queuedBytes?.(leader) ?? 0)
    const number = refusers.has(leader)
      ? counter
      : expiringNumber(counter, this.#options.clock.nowMs() + leftMs, sizeBytes)
    let asked = 0
    let timer: ReturnType<typeof setTimeout>
    const send = () => {
      asked++
      this.#options.send(leader, { kind: 'proposal', number, payload })
    }
    // It or the answer may be lost with a link. By the number a leader that is only late knows that it has it: `ForwardedProposals`.
    const ask = () => {
      const leftMs = deadlineMs - this.#options.clock.monotonicMs()
      if (leftMs <= 0 || this.#isClosed()) return resolve(asked === 0 ? 'not committed' : 'unknown')
      timer = setTimeout(ask, Math.min(leftMs, this.#options.askAgainMs ?? defaultAskAgainMs))
      // A link that is still at work has lost nothing.
      if (asked === 0 || !this.#options.queuedBytes?.(leader)) this.#outbox.add(leader, send)
    }
    const settle = (outcome: Outcome) => {
      if (outcome === 'not committed') refusers.add(leader)
      // The answer that it was committed may be the one that was lost.
      resolve(asked > 1 && isInVain(outcome) ? 'unknown' : outcome)
    }
    this.#forwarded.set(number, { leader, settle })
    ask()
    return promise.finally(() => {
      clearTimeout(timer)
      this.#outbox.remove(send)
      this.#forwarded.delete(number)
    })
  }
}

const isInVain = (outcome: Outcome): boolean => outcome === 'not committed' || outcome === 'overloaded'

const mayBeCommitted = () => new StoreError('Unknown', 'the write may or may not have been committed')

export function outcomeOf(fate: ProposalOutcome): Outcome {
  if (fate === 'unknown') return 'unknown'
  if (fate === 'lost') return 'not committed'
  if (!(fate instanceof Refusal)) return 'committed'
  if (fate.code === 'Overloaded') return 'overloaded'
  return fate.code === 'TooLarge' ? 'too large' : 'not committed'
}
