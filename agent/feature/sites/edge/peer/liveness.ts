import type { PeerKey } from '../../../../../mesh/link/links.ts'
import { silenceMs } from '../protocol/messages.ts'

const probeValidMs = 20_000
/** A peer that changes its parent in the mesh can be unheard for 35 s. */
const peerUnheardMs = 36_000

/**
 * The leader's knowledge of the edge nodes. A peer's report holds until the peer replaces it, so an edge node counts as
 * heard whenever that peer is heard. Pure.
 */
export class EdgeLiveness {
  readonly #reports = new Map<PeerKey, readonly PeerKey[]>()
  /** When each edge node that a peer has stopped reporting sent its last heartbeat. */
  readonly #lostMs = new Map<PeerKey, number>()
  readonly #failedMs = new Map<PeerKey, number>()

  /** @param failed the edge nodes that have just failed this peer's probe */
  report(peer: PeerKey, edges: readonly PeerKey[], nowMs: number, failed: readonly PeerKey[] = []): void {
    for (const edge of failed) this.#failedMs.set(edge, nowMs)
    for (const edge of this.#reports.get(peer) ?? [])
      if (!edges.includes(edge)) this.#lostMs.set(edge, nowMs - silenceMs)
    this.#reports.set(peer, edges)
  }

  /** The edge nodes that have just failed a probe, and that no working peer hears. */
  failed(peersAliveMs: ReadonlyMap<PeerKey, number>, nowMs: number): PeerKey[] {
    const isHeard = (edge: PeerKey) =>
      [...peersAliveMs].some(([peer, atMs]) => nowMs - atMs < peerUnheardMs && this.#reports.get(peer)?.includes(edge))
    return [...this.#failedMs].flatMap(([edge, atMs]) => (nowMs - atMs < probeValidMs && !isHeard(edge) ? edge : []))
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
