import type { Clock } from '../clock/clock.ts'
import type { Leadership } from '../raft/effects.ts'
import type { NodeId } from '../raft/entry.ts'

/** What a node has seen of elections. */
export interface Elections {
  /** Times that this node asked for votes. */
  campaigns: number
  /** Times that another leader than before was known, the first one included. */
  leaders: number
}

/** Records who leads, when this node last heard a leader, and how often the leader has changed. */
export class LeaderTracker {
  readonly #clock: Clock
  readonly #heardMs: (id: NodeId) => number | undefined
  readonly #elections: Elections = { campaigns: 0, leaders: 0 }
  #leadership: Leadership = { role: 'follower', term: 0, leader: null }
  #lastLeader: NodeId | null = null
  #leaderHeardMs: number

  /** @param heardMs when the node was last heard, by the monotonic clock */
  constructor(clock: Clock, heardMs: (id: NodeId) => number | undefined) {
    this.#clock = clock
    this.#heardMs = heardMs
    this.#leaderHeardMs = clock.monotonicMs()
  }

  get leadership(): Leadership {
    return this.#leadership
  }

  get elections(): Elections {
    return { ...this.#elections }
  }

  /** How long ago this node last heard a leader, led, or started. */
  get silenceMs(): number {
    this.#noteLeaderHeard()
    return this.#clock.monotonicMs() - this.#leaderHeardMs
  }

  follow(leadership: Leadership): void {
    this.#noteLeaderHeard()
    const before = this.#leadership
    this.#leadership = leadership
    const { role, term, leader } = leadership
    if (role === 'candidate' && (before.role !== 'candidate' || before.term !== term)) this.#elections.campaigns++
    if (leader !== null && leader !== this.#lastLeader) {
      this.#lastLeader = leader
      this.#elections.leaders++
    }
  }

  #noteLeaderHeard(): void {
    const { role, leader } = this.#leadership
    if (role === 'leader') this.#leaderHeardMs = this.#clock.monotonicMs()
    else if (leader !== null) this.#leaderHeardMs = Math.max(this.#leaderHeardMs, this.#heardMs(leader) ?? 0)
  }
}
