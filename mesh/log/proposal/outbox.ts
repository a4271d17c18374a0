import type { Clock } from '../../clock/clock.ts'
import type { NodeId } from '../../raft/entry.ts'
import { Gathering } from '../gathering.ts'

/** What may wait in a link before a proposal: half a second of an uplink of 1 Mbit/s. */
const maxQueuedBytes = 64 * 1024
/** A link tells nobody when so little is left. */
const lookAgainMs = 5

/**
 * Proposals that wait for room in the link to the leader. Raft's answers go by the same link, in order: behind a heap of proposals they
 * would come too late for any to be committed, and each that is tried again would add to the heap. Here one can still be taken back.
 */
export class Outbox {
  readonly #queuedBytes: (to: NodeId) => number
  readonly #waiting = new Map<() => void, NodeId>()
  /** The leader can commit together only what reaches it together. */
  readonly #gathering: Gathering
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(clock: Clock, queuedBytes: (to: NodeId) => number) {
    this.#gathering = new Gathering({ clock, flush: () => this.#sendSome() })
    this.#queuedBytes = queuedBytes
  }

  /** Calls `send` when it is its turn, mostly when proposals stop arriving. One that waits already keeps its place. */
  add(to: NodeId, send: () => void): void {
    this.#waiting.set(send, to)
    this.#gathering.proposed()
  }

  remove(send: () => void): void {
    this.#waiting.delete(send)
  }

  #sendSome(): void {
    for (const [send, to] of this.#waiting) {
      if (this.#queuedBytes(to) > maxQueuedBytes) break
      this.#waiting.delete(send)
      send()
    }
    if (this.#waiting.size === 0) return
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      this.#sendSome()
    }, lookAgainMs)
  }
}
