import type { LinkStatus } from '../../../mesh/link/links.ts'
import { formatEndpoint } from '../tunnel/shared.ts'
import type { PeerMetrics, Tunnel } from '../tunnel/tunnel.ts'
import type { Peer, PodTransport } from './peer.ts'
import { describe } from './peer-routes.ts'

/** The transport to a node and its measured quality. */
export interface TransportMetrics {
  kind: PodTransport['kind'] | 'none'
  /** In words: `route via 192.168.1.7`, `VXLAN to 172.16.0.3`, `tunnel`, `link`, or `none`. */
  way: string
  /** False for a transport that is kept only because no other works. Undefined if the peer is not probed. */
  isWorking: boolean | undefined
  /** The peer's end of a tunnel, or of the link. */
  via: string | undefined
  roundTripMs: number | undefined
  /** Fraction of the last minute's probes that got no reply. */
  loss: number | undefined
}

interface Sample {
  atMs: number
  pings: number
  pongs: number
}

const sampleMs = 5000
const windowMs = 60_000
/** Pings whose replies may still be in flight. */
const underWay = 1

/**
 * Measures the transport to each peer. The tunnel pings the peer's overlay address, so pings travel as pod packets do.
 */
export class TransportMeter {
  readonly #samples = new Map<string, Sample[]>()

  /** May be called often. Takes a sample every few seconds. */
  note(nowMs: number, peers: Peer[], tunnel: Tunnel): void {
    const names = new Set(peers.map(({ name }) => name))
    for (const name of this.#samples.keys()) if (!names.has(name)) this.#samples.delete(name)
    for (const name of names) {
      const samples = this.#samples.get(name) ?? []
      this.#samples.set(name, samples)
      if (samples.length > 0 && nowMs - samples.at(-1)!.atMs < sampleMs) continue
      const inner = tunnel.metricsOf(name)?.inner
      if (inner === undefined) continue
      const { pings, pongs } = inner
      // The counters restart with each session.
      if (samples.length > 0 && pings < samples.at(-1)!.pings) samples.length = 0
      samples.push({ atMs: nowMs, pings, pongs })
      while (samples[0]!.atMs < nowMs - windowMs) samples.shift()
    }
  }

  metricsOf(
    name: string,
    transport: PodTransport | undefined,
    isWorking: boolean | undefined,
    peer: PeerMetrics | undefined,
    link: LinkStatus | undefined,
  ): TransportMetrics {
    const common = { kind: transport?.kind ?? ('none' as const), way: describe(transport), isWorking }
    const probe = peer?.inner
    const loss = probe && this.#lossOf(name, probe.pings, probe.pongs)
    return { ...common, via: viaOf(transport, peer, link), roundTripMs: probe?.roundTripMs, loss }
  }

  #lossOf(name: string, pings: number, pongs: number): number | undefined {
    const oldest = this.#samples.get(name)?.[0]
    if (oldest === undefined) return undefined
    const sent = pings - oldest.pings - underWay
    return sent <= 0 ? undefined : Math.max(0, Math.min(1, (sent - (pongs - oldest.pongs)) / sent))
  }
}

function viaOf(
  transport: PodTransport | undefined,
  peer: PeerMetrics | undefined,
  link: LinkStatus | undefined,
): string | undefined {
  if (transport?.kind === 'link') return link?.via && `${link.way} ${link.via}`
  const current = transport?.kind === 'tunnel' ? peer?.current : undefined
  return current && formatEndpoint(current)
}
