import { familyOf, formatAddress } from '../address/address.ts'
import { type Frontend, frontendFamily } from '../address/frontend.ts'
import { type Flow, ipProtocols } from '../netlink/conntrack.ts'

/**
 * Returns a test for the flows of one protocol that lead elsewhere than to their frontend's endpoints. A flow lasts as long
 * as its client sends and keeps the translation of its first packet, even if that endpoint is gone or the Service had none then.
 *
 * `frontends` are those that changed. A frontend without an address is reached at all of `ownAddresses`.
 */
export function staleFlows(
  wanted: keyof typeof ipProtocols,
  frontends: Iterable<Frontend>,
  ownAddresses: Set<string>,
): (flow: Flow) => boolean {
  const endpointsOf = new Map<string, Set<string>>()
  for (const frontend of frontends) {
    const { address, protocol, port, endpoints, localEndpoints = [], own } = frontend
    if (protocol !== wanted) continue
    const all = [...endpoints, ...localEndpoints, ...(own ? [own] : [])].map(
      (endpoint) => `${endpoint.address} ${endpoint.port}`,
    )
    endpointsOf.set(`${address ?? frontendFamily(frontend)} ${port}`, new Set(all))
  }
  return (flow) => {
    if (flow.protocol !== ipProtocols[wanted]) return false
    const destination = formatAddress(flow.destination)
    const endpoints =
      endpointsOf.get(`${destination} ${flow.destinationPort}`) ??
      (ownAddresses.has(destination)
        ? endpointsOf.get(`${familyOf(flow.destination)} ${flow.destinationPort}`)
        : undefined)
    return endpoints !== undefined && !endpoints.has(`${formatAddress(flow.replySource)} ${flow.replySourcePort}`)
  }
}

/**
 * Returns a test for the flows that a Service sent to one of these endpoint addresses and that got no reply. Once such a
 * flow is removed, the client's repeated SYN is assigned an endpoint again.
 */
export function unansweredFlows(addresses: ReadonlySet<string>): (flow: Flow) => boolean {
  return ({ isAnswered, destination, replySource }) =>
    !isAnswered && Buffer.compare(destination, replySource) !== 0 && addresses.has(formatAddress(replySource))
}
