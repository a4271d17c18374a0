import type { Leadership } from '../raft/effects.ts'

type Follower = (leadership: Leadership) => Promise<void>

/** Notifies listeners of the current Raft leadership and of every change. */
export class LeadershipFeed {
  #current: Leadership = { role: 'follower', term: 0, leader: null }
  readonly #followers: Follower[] = []

  change(leadership: Leadership): void {
    this.#current = leadership
    for (const follower of this.#followers) void follower(leadership)
  }

  /** Adds a listener. Resolves when it has handled the current leadership. */
  follow(follower: Follower): Promise<void> {
    this.#followers.push(follower)
    return follower(this.#current)
  }
}
