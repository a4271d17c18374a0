import type { LinkStatus, PeerKey } from '../../../../mesh/link/links.ts'
import { anyRole } from '../../../../mesh/link/links.ts'
import { cpuSampleMs, ownCpu } from '../../../../mesh/thread/cpu-starvation.ts'
import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import type { Direction } from '../../../framework/bulk/bulk-transfers.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
import { targetDelayMs } from './congestion.ts'

/** A tunnel without content. With a `direction` in its metadata it announces a transfer, and otherwise it is a probe. */
const purpose = 'bandwidth-use'
const timeoutMs = 1500
/** A route can change without a new address. */
const baseLifetimeMs = 10 * 60_000

/** Whether the node is short of CPU, and so responds late whatever the state of the line. */
export const cpuCall = new PeerCall<null, boolean>('bandwidth-cpu', cpuSampleMs, anyRole)

export function serveNotices(tunnels: Tunnels, used: (direction: Direction, peer: PeerKey) => void): void {
  cpuCall.serve(tunnels, async () => ownCpu.isContended)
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

/** Returns the round-trip time in milliseconds. The refusal of a starting node takes just as long, so errors are ignored. */
export async function notify(tunnels: Tunnels, peer: PeerKey, direction?: Direction): Promise<number> {
  const startMs = performance.now()
  const tunnel = await tunnels.open(peer, { purpose, metadata: direction && { direction } }, timeoutMs).catch(() => {})
  tunnel?.destroy()
  return performance.now() - startMs
}

interface Base {
  peer: PeerKey
  via?: string
  rttMs: number
  seenMs: number
  cpuAskedMs?: number
  isPeerContended?: boolean
}

/** Measures the queueing delay to another site: the round-trip time, less the shortest that was seen. */
export class DelayProbe {
  readonly #tunnels: Tunnels
  #base: Base | undefined

  constructor(tunnels: Tunnels) {
    this.#tunnels = tunnels
  }

  /**
   * Undefined without a link, and while either end is short of CPU.
   * @param remote the links to other sites
   */
  async measureMs(remote: readonly LinkStatus[]): Promise<number | undefined> {
    const reachable = remote.filter(({ state }) => state === 'connected')
    const link =
      reachable.find(({ peer }) => peer === this.#base?.peer) ?? reachable.find(({ isIdle }) => !isIdle) ?? reachable[0]
    if (link === undefined || ownCpu.isContended) return undefined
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
    if (rttMs - base.rttMs <= targetDelayMs) return rttMs - base.rttMs
    void this.#askAboutCpu(base)
    return base.isPeerContended ? undefined : rttMs - base.rttMs
  }

  async #askAboutCpu(base: Base): Promise<void> {
    if (base.cpuAskedMs !== undefined && performance.now() - base.cpuAskedMs < cpuSampleMs) return
    base.cpuAskedMs = performance.now()
    base.isPeerContended = await cpuCall.ask(this.#tunnels, base.peer, null).catch(() => false)
  }
}
