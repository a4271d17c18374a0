import type { PeerKey } from '../../../../../mesh/link/links.ts'
import { silenceMs } from '../protocol/messages.ts'

/**
 * The leader's knowledge of the edge nodes. A peer's report holds until the peer replaces it, so an edge node counts as
 * heard whenever that peer is heard. Pure.
 */
export class EdgeLiveness {
  readonly #reports = new Map<PeerKey, readonly PeerKey[]>()
  /** When each edge node that a peer has stopped reporting sent its last heartbeat. */
  readonly #lostMs = new Map<PeerKey, number>()

  report(peer: PeerKey, edges: readonly PeerKey[], nowMs: number): void {
    for (const edge of this.#reports.get(peer) ?? [])
      if (!edges.includes(edge)) this.#lostMs.set(edge, nowMs - silenceMs)
    this.#reports.set(peer, edges)
  }

  /** When each edge node was last known to work, given that time for each peer. */
  alive(peersAliveMs: ReadonlyMap<PeerKey, number>): Map<PeerKey, number> {
    const alive = new Map(this.#lostMs)
    for (const [peer, atMs] of peersAliveMs) {
      for (const edge of this.#reports.get(peer) ?? []) alive.set(edge, Math.max(atMs, alive.get(edge) ?? atMs))
    }
    return alive
  }
}
