import type { Leadership } from '../../mesh/raft/effects.ts'

type Follower = (leadership: Leadership) => Promise<void>

/** Tells its followers of the present leadership, and of every later one. */
export class LeadershipFeed {
  #current: Leadership = { role: 'follower', term: 0, leader: null }
  readonly #followers: Follower[] = []

  change(leadership: Leadership): void {
    this.#current = leadership
    for (const follower of this.#followers) void follower(leadership)
  }

  /** Resolves when the follower has taken the present one in. */
  follow(follower: Follower): Promise<void> {
    this.#followers.push(follower)
    return follower(this.#current)
  }
}
