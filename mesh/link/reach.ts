/** What a member announces about its network. A member that announces nothing is taken to be reachable. */
export interface Reach {
  /** Its NAT uses a new outside port for each destination. */
  hasRandomPorts?: boolean
  /** It has a global IPv6 address with a route, and listens there. */
  hasIpv6?: boolean
  /** Its router forwards a port to it. */
  isMapped?: boolean
  /** No DHT node has responded since it opened its socket: UDP is blocked, or it has only IPv6. */
  lacksDht?: boolean
}

/** Whether the NATs of two members on different networks leave them no direct path. */
export function needsRelay(one: Reach, other: Reach): boolean {
  if (one.isMapped || other.isMapped || (one.hasIpv6 && other.hasIpv6)) return false
  return Boolean(one.hasRandomPorts && other.hasRandomPorts)
}
