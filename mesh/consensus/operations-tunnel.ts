import type { Duplex } from 'streamx'
import type { LinkStatus, Links, PeerKey } from '../link/links.ts'
import type { Tunnel, TunnelRequest, Tunnels } from '../tunnel/tunnels.ts'
import { type LogIdentity, mismatch } from './handshake.ts'

/** A Hypercore replication stream, through which new and lagging nodes fetch operations. */
const purpose = 'operations'
/** Streams served at once. */
const maxServed = 8
const openTimeoutMs = 5000
const unknownRttMs = 60_000
/** Opening an idle link costs traffic, so one is only tried if it is among this many best peers. */
const maxIdleAsked = 6

/** Serves the operations to peers. `replicate`: one end of such a stream, or undefined while there is no log here. */
export function serveOperations(tunnels: Tunnels, identity: LogIdentity, replicate: () => Duplex | undefined): void {
  let served = 0
  tunnels.accept(purpose, (tunnel, { metadata }) => {
    assertSameLog(identity, metadata)
    if (served >= maxServed)
      throw new Error(`${served} peers are already fetching operations from this node: try another node`)
    const replication = replicate()
    if (replication === undefined) throw new Error('this node has no operations yet')
    served++
    tunnel.once('close', () => {
      served--
      replication.destroy()
    })
    // Both report their ends here; what failed is the fetching node's to tell.
    replication.on('error', () => tunnel.destroy())
    tunnel.on('error', () => replication.destroy())
    replication.pipe(tunnel).pipe(replication)
  })
}

/** A stream whose other end is some peer's `replicate`: the preferred one's, or that of any that is linked. */
export async function openOperations(
  links: Links,
  tunnels: Tunnels,
  identity: LogIdentity,
  preferred: PeerKey | null,
): Promise<Duplex> {
  const request = { purpose, metadata: metadataOf(identity) }
  return (await openAtAny(links, tunnels, request, preferring(preferred))).stream
}

/** What a request says of the log that it is about. */
export function metadataOf({ cluster, generation, lineage }: LogIdentity): Record<string, string> {
  return { cluster, generation: `${generation}`, ...(lineage !== undefined && { lineage }) }
}

/** Throws when that is another log than this node's. */
export function assertSameLog(identity: LogIdentity, metadata: TunnelRequest['metadata']): void {
  const { cluster = '', generation = '', lineage } = metadata ?? {}
  const reason = mismatch(identity, { cluster, generation: Number(generation), lineage })
  if (reason !== undefined) throw new Error(reason)
}

/** An order of peers in which this one comes first. */
export function preferring(preferred: PeerKey | null): (a: PeerKey, b: PeerKey) => number {
  return (a, b) => Number(b === preferred) - Number(a === preferred)
}

/** Opens a tunnel to any peer, in the order given. Among equals, open links come before idle ones, and near before far. */
export function openAtAny(
  links: Links,
  tunnels: Tunnels,
  request: TunnelRequest,
  before: (a: PeerKey, b: PeerKey) => number,
): Promise<{ peer: PeerKey; stream: Tunnel }> {
  const linked = links.status().filter(({ state, peer }) => state === 'connected' && peer !== links.self)
  const distance = ({ isIdle, rttMs = unknownRttMs }: LinkStatus): number => rttMs + (isIdle ? 2 * unknownRttMs : 0)
  linked.sort((a, b) => before(a.peer, b.peer) || distance(a) - distance(b))
  const peers = linked.filter(({ isIdle }, at) => !isIdle || at < maxIdleAsked).map(({ peer }) => peer)
  return openAtFirst(peers, tunnels, request)
}

/** Opens a tunnel to the first of these peers that accepts it. Rejects with every peer's reason. */
export async function openAtFirst(
  peers: readonly PeerKey[],
  tunnels: Tunnels,
  request: TunnelRequest,
): Promise<{ peer: PeerKey; stream: Tunnel }> {
  const reasons: string[] = []
  for (const peer of peers) {
    try {
      const stream = await tunnels.open(peer, request, openTimeoutMs)
      // The link may be lost before anybody reads: whoever does is told by its end.
      stream.on('error', () => {})
      return { peer, stream }
    } catch (error) {
      reasons.push(`${peer.slice(0, 8)}: ${(error as Error).message}`)
    }
  }
  throw new Error(
    peers.length === 0 ? 'no peer is connected' : `no peer provides ${request.purpose} (${reasons.join('; ')})`,
  )
}
