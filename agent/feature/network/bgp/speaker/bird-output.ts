/** Parses BIRD's replies, and explains why a session is down. Pure. */
import type { PeerSettings } from '../model/plan.ts'

export interface ProtocolState {
  /** The state of RFC 4271, such as Established. */
  state?: string
  cause?: string
  announced: number
  imported: number
}

/** Parses `show protocols all`. */
export function parseProtocols(lines: readonly string[]): Map<string, ProtocolState> {
  const protocols = new Map<string, ProtocolState>()
  let current: ProtocolState = { announced: 0, imported: 0 }
  for (const line of lines) {
    if (/^\w/.test(line)) {
      current = { announced: 0, imported: 0 }
      protocols.set(line.split(' ')[0]!, current)
    }
    const colon = line.indexOf(':')
    const [label, value] = [line.slice(0, colon).trim(), line.slice(colon + 1).trim()]
    if (label === 'BGP state') current.state = value
    if (label === 'Last error') current.cause = value
    if (label !== 'Routes') continue
    current.imported += Number.parseInt(value, 10)
    current.announced += Number(/ (\d+) exported/.exec(value)?.[1] ?? 0)
  }
  return protocols
}

/** The addresses that are up in the reply to `show bfd sessions`. */
export const parseBfd = (lines: readonly string[]): Set<string> =>
  new Set(lines.map((line) => line.split(/ +/)).flatMap(([address, , state]) => (state === 'Up' ? address! : [])))

/** A router also closes connections for a while after any other error, so these causes say the least. */
export const isVague = (cause: string): boolean =>
  [
    'Socket: Connection closed',
    'Socket: Connection reset by peer',
    'Socket: Broken pipe',
    'Received: Connection rejected',
  ].includes(cause)

/** `cause` is BIRD's last error, or undefined if connection attempts get no response. */
export function explain(peer: PeerSettings, cause: string | undefined, actualAsn?: string, wasUp = false): string {
  const { address, port, localAsn, remoteAsn } = peer
  switch (cause) {
    case undefined:
    case 'Socket: Connection timed out':
      return `${address} does not respond on port ${port}: check the firewall, and that both sides have the same password`
    case 'BGP Error: Bad peer AS':
      return `${address} has ${actualAsn ? `the AS number ${actualAsn}` : 'another AS number'}, not ${remoteAsn === 'external' ? 'an external one' : remoteAsn}: correct peerASN`
    case 'Received: Bad peer AS':
      return `${address} does not expect the AS number ${localAsn}: correct myASN, or the router's configuration`
    case 'Socket: Connection refused':
      return `${address} refuses connections to port ${port}: enable BGP on the router`
    case 'Socket: No route to host':
    case 'Socket: Network is unreachable':
    case 'Error: Link down':
    case 'Error: Neighbor lost':
      return `${address} is unreachable: check peerAddress and the link to the router`
    case 'Error: BFD session down':
    case 'BGP Error: Hold timer expired':
      return `${address} has stopped responding: check the router and the link to it`
    default:
      if (!isVague(cause)) return `the session with ${address} failed (${cause}): see the router's log`
      return wasUp
        ? `${address} closes the connection, as a router does for up to 5 minutes after an error: wait, or restart the session on the router`
        : `${address} closes the connection: configure the node as a neighbour on the router, or wait if the session has just failed`
  }
}
