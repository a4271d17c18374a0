import type { Index, NodeId, Term } from './entry.ts'
import { comesFromLeader, type Message, type ReadIndex } from './message.ts'

/** Asks the leader to commit an empty entry. The answer goes to `Readmission.barrierCommitted`, with the same nonce. */
export interface BarrierRequest {
  readonly type: 'barrier'
  readonly to: NodeId
  readonly nonce: number
}

/**
 * Decides when a node that has no Raft log may take part. Such a node may be a voter that lost its disk, and with it the
 * votes it gave and the entries it acknowledged. It therefore votes and acknowledges nothing until it holds a barrier:
 * an entry that was proposed after its start and committed without it. Not in the paper.
 *
 * Every entry that the node ever acknowledged is before the barrier or can no longer be committed. Every candidate that
 * it ever voted for lacks the barrier, and every leader that it helped to depose has an older term than the barrier.
 * The leader's commit index alone would not do: the leader may still count an acknowledgement from before the loss.
 */
export class Readmission {
  readonly #id: NodeId
  /** Chosen at each start, so that an answer to an earlier start is not believed. */
  readonly #nonce: number
  #leader: { id: NodeId; term: Term } | undefined
  #hasBarrier = false
  #isDue = false
  #index: Index | undefined

  /** @param random uniform in [0, 1) */
  constructor(id: NodeId, random: () => number) {
    this.#id = id
    this.#nonce = Math.floor(random() * 2 ** 52)
  }

  /** The node may start its Raft log once it has the committed entries up to this index. Undefined: not known yet. */
  get index(): Index | undefined {
    return this.#index
  }

  /** The leader of the newest term that was heard. */
  get leader(): NodeId | null {
    return this.#leader?.id ?? null
  }

  /** A message for this node arrived. None is answered. */
  step(message: Message): void {
    if (comesFromLeader(message) && message.term > (this.#leader?.term ?? 0)) {
      this.#leader = { id: message.from, term: message.term }
      this.#isDue = true
    } else if (message.type === 'read-index-response' && message.incarnation === this.#nonce) {
      this.#index ??= message.index
    }
  }

  barrierCommitted(nonce: number): void {
    if (nonce !== this.#nonce || this.#hasBarrier) return
    this.#hasBarrier = true
    this.#isDue = true
  }

  /** The last request or its answer may be lost. */
  retry(): void {
    this.#isDue = true
  }

  /** What is to be sent now. Call it after each input. */
  takeRequest(): BarrierRequest | ReadIndex | undefined {
    if (!this.#isDue || this.#leader === undefined || this.#index !== undefined) return undefined
    this.#isDue = false
    const { id: to, term } = this.#leader
    if (!this.#hasBarrier) return { type: 'barrier', to, nonce: this.#nonce }
    // The read begins after the barrier was committed, so its index includes the barrier.
    return { type: 'read-index', from: this.#id, to, term, incarnation: this.#nonce, ticket: 1 }
  }
}
