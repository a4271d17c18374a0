import type { Frontend } from '../address/frontend.ts'

/** The most nodes that share this node's DNS queries while its DNS is down. */
const maxFallbacks = 3
const dnsPort = 53

/** Another node whose DNS can serve as a fallback. */
export interface FallbackDns {
  /** The node's overlay address. */
  address: string
  /** The node's DNS port. */
  port: number
  isReady: boolean
  /** Whether packets reach the node even while this node's agent is down. */
  isReachedByKernel: boolean
}

export interface LocalDns {
  /** The service address. */
  serviceAddress: string
  /** Where this node's DNS listens. */
  own: { address: string; port: number }
  /** Whether nftables can test for a listening socket (nft_socket). */
  canSeeListeners: boolean
}

/**
 * The frontends for this node's DNS, including the fallback to other nodes while it is down. If there is no fallback,
 * queries are dropped and not refused: clients retry a dropped query, but treat a refusal as final. Pure.
 */
export function dnsFrontends({ serviceAddress, own, canSeeListeners }: LocalDns, others: FallbackDns[]): Frontend[] {
  const usable = others.filter(({ isReady, isReachedByKernel }) => isReady && isReachedByKernel)
  const fallbacks = usable
    .map(({ address, port }) => ({ address, port, isLocal: false }))
    .sort((one, other) => (one.address < other.address ? -1 : 1))
    .slice(0, maxFallbacks)
  const reached = canSeeListeners ? { own, endpoints: fallbacks } : { endpoints: [{ ...own, isLocal: false }] }
  const frontend = { address: serviceAddress, port: dnsPort, scope: 'cluster', ...reached } as const
  return (['udp', 'tcp'] as const).map((protocol): Frontend => ({ ...frontend, protocol }))
}
