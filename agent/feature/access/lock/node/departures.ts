import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { PeerKey } from '../../../../../mesh/link/links.ts'

export const catchUpMs = 120_000

/**
 * Decides that a node was removed. After a power cut the list of members may lack its newest entries, and deleting their
 * shares would leave them locked. So a node that this process has never seen as a member gets time to appear.
 */
export class Departures {
  readonly #seen = new Set<PeerKey>()
  readonly #settledMs: number

  constructor(
    private readonly isMember: (key: PeerKey) => boolean,
    private readonly self: PeerKey,
    private readonly clock: Pick<Clock, 'monotonicMs'>,
  ) {
    this.#settledMs = clock.monotonicMs() + catchUpMs
  }

  isRemoved(key: PeerKey): boolean {
    if (this.isMember(key)) {
      this.#seen.add(key)
      return false
    }
    return this.isMember(this.self) && (this.#seen.has(key) || this.clock.monotonicMs() >= this.#settledMs)
  }
}
