import type { LinkStatus, PeerKey } from '../../../../mesh/link/links.ts'
import { anyRole } from '../../../../mesh/link/links.ts'
import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import type { Direction } from '../../../framework/bulk/bulk-transfers.ts'
import { targetDelayMs } from './congestion.ts'

/** A tunnel without content. With a `direction` in its metadata it announces a transfer, and otherwise it is a probe. */
const purpose = 'bandwidth-use'
const timeoutMs = 1500
/** A route can change without a new address. */
const baseLifetimeMs = 10 * 60_000

export function serveNotices(tunnels: Tunnels, used: (direction: Direction, peer: PeerKey) => void): void {
  tunnels.accept(
    purpose,
    (tunnel, { metadata: { direction } = {} }, peer) => {
      // The caller resets the tunnel as soon as it is accepted.
      tunnel.on('error', () => {})
      if (direction === 'download' || direction === 'upload') used(direction, peer)
    },
    anyRole,
  )
}

/** Returns the round-trip time in milliseconds. The refusal of an earlier release takes just as long, so errors are ignored. */
export async function notify(tunnels: Tunnels, peer: PeerKey, direction?: Direction): Promise<number> {
  const startMs = performance.now()
  const tunnel = await tunnels.open(peer, { purpose, metadata: direction && { direction } }, timeoutMs).catch(() => {})
  tunnel?.destroy()
  return performance.now() - startMs
}

/** Measures the queueing delay to another site: the round-trip time, less the shortest that was seen. */
export class DelayProbe {
  readonly #tunnels: Tunnels
  #base: { peer: PeerKey; via?: string; rttMs: number; seenMs: number } | undefined

  constructor(tunnels: Tunnels) {
    this.#tunnels = tunnels
  }

  /** @param remote the links to other sites */
  async measureMs(remote: readonly LinkStatus[]): Promise<number | undefined> {
    const reachable = remote.filter(({ state }) => state === 'connected')
    const link =
      reachable.find(({ peer }) => peer === this.#base?.peer) ?? reachable.find(({ isIdle }) => !isIdle) ?? reachable[0]
    if (link === undefined) return undefined
    const { peer, via } = link
    const seenMs = performance.now()
    if (this.#base?.peer !== peer || this.#base.via !== via || seenMs - this.#base.seenMs > baseLifetimeMs)
      this.#base = { peer, via, rttMs: link.rttMs ?? Number.POSITIVE_INFINITY, seenMs }
    const base = this.#base
    let rttMs = await notify(this.#tunnels, peer)
    // One late response may be due to a lost packet or a busy process.
    if (rttMs - base.rttMs > targetDelayMs) rttMs = Math.min(rttMs, await notify(this.#tunnels, peer))
    base.rttMs = Math.min(base.rttMs, rttMs)
    if (rttMs - base.rttMs < targetDelayMs / 2) base.seenMs = seenMs
    return rttMs - base.rttMs
  }
}
