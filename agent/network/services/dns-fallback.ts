import type { Frontend } from './frontend.ts'

/** So many other nodes are asked at most: of each only some of the questions. */
const maxStandIns = 3
const dnsPort = 53

/** Another node whose DNS might be asked. */
export interface FallbackDns {
  /** Its address in the mesh. */
  address: string
  /** Where it answers there; absent: at port 53, as earlier releases do, whose pods ask this node at that port too. */
  port?: number
  podCidrs: string[]
  isReady: boolean
  /** Packets get there also while this node's agent is down. */
  isReachedByKernel: boolean
}

export interface LocalDns {
  /** The service address. */
  serviceAddress: string
  /** Where this node's DNS listens. */
  own: { address: string; port: number }
  /** Whether the kernel can tell that it does. */
  canSeeListeners: boolean
}

/**
 * Frontends by which this node's DNS is reached, and by which its pods get answers from other nodes while it is down.
 * Without such nodes questions are left unanswered, so that clients ask again soon, and not refused, which they take for
 * an answer. Pure.
 */
export function dnsFrontends({ serviceAddress, own, canSeeListeners }: LocalDns, others: FallbackDns[]): Frontend[] {
  const usable = others.filter(({ isReady, isReachedByKernel }) => isReady && isReachedByKernel)
  const standIns = usable
    .map(({ address, port = dnsPort }) => ({ address, port, isLocal: false }))
    .sort((one, other) => (one.address < other.address ? -1 : 1))
    .slice(0, maxStandIns)
  const itself = { ...own, isLocal: false }
  const reached = canSeeListeners ? { own, endpoints: standIns } : { endpoints: [itself] }
  const onlyFrom = others
    .filter(({ port }) => port === undefined)
    .flatMap(({ podCidrs }) => podCidrs)
    .sort()
  return (['udp', 'tcp'] as const).flatMap((protocol): Frontend[] => {
    const frontend = { protocol, port: dnsPort, scope: 'cluster' } as const
    const service = { ...frontend, address: serviceAddress, ...reached }
    if (onlyFrom.length === 0) return [service]
    return [service, { ...frontend, address: own.address, endpoints: [itself], onlyFrom }]
  })
}
