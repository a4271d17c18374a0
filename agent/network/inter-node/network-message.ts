import { isIP, isIPv4 } from 'node:net'
import { parseAddress } from '../address/address.ts'
import { isLinkLocal6 } from '../address/private.ts'
import { heartbeatIntervalsMs } from '../tunnel/heartbeats.ts'
import type { Endpoint } from '../tunnel/shared.ts'
import type { TransportKind } from './peer.ts'
import { transportKinds } from './transport-selection.ts'

/** What a node announces about its end of the pod network, as JSON. Each message holds the complete state. */
export interface NetworkMessage {
  /** X25519 public key of this session, base64url: with it both work out the tunnel's secret. */
  key: string
  /** The tunnel's socket at the addresses of the node's own networks, best first. */
  endpoints: Endpoint[]
  /**
   * Present if the sender's pods have IPv6. For each IPv4 address in `endpoints`, the link-local IPv6 address of the same
   * device, which is the next hop of IPv6 routes to the sender.
   */
  nextHops?: Record<string, string>
  /** The transports that the sender can use towards the receiver. */
  offered: TransportKind[]
  /** The address that answers probes of the pod network. Absent while the sender starts or stops. */
  probeTarget?: string
  /** Changes whenever the sender wants the receiver to probe the path. */
  wakes: number
  /** The interval at which the sender wants heartbeats, if the receiver is its neighbour. */
  heartbeatMs?: number
}

export const maxEndpoints = 4
const maxMessageBytes = 4096

export function encodeMessage({ endpoints, ...rest }: NetworkMessage): Buffer {
  const texts = endpoints.map(({ address, port }) => `${address} ${port}`)
  // Release 0.6.0 rejects a message without `observed`, and does not use the link's path without `usesLinkPath`.
  return Buffer.from(JSON.stringify({ ...rest, endpoints: texts, observed: [], usesLinkPath: true }))
}

/** Returns undefined for a malformed message. Transports that this release does not know are dropped. */
export function decodeMessage(bytes: Uint8Array): NetworkMessage | undefined {
  if (bytes.byteLength > maxMessageBytes) return undefined
  let value: unknown
  try {
    value = JSON.parse(Buffer.from(bytes).toString())
  } catch {
    return undefined
  }
  if (typeof value !== 'object' || value === null) return undefined
  const { key, endpoints, offered, probeTarget, wakes, heartbeatMs, nextHops } = value as Record<string, unknown>
  const isKey = typeof key === 'string' && /^[\w-]{43}$/.test(key)
  if (!isKey || !Array.isArray(endpoints) || !Array.isArray(offered) || typeof wakes !== 'number') return undefined
  const { fast, slow } = heartbeatIntervalsMs
  return {
    key,
    endpoints: endpoints.slice(0, maxEndpoints).flatMap(readEndpoint),
    offered: transportKinds.filter((kind) => offered.includes(kind)),
    probeTarget: typeof probeTarget === 'string' && parseAddress(probeTarget) ? probeTarget : undefined,
    nextHops: readNextHops(nextHops),
    wakes,
    heartbeatMs: typeof heartbeatMs === 'number' ? Math.min(slow, Math.max(fast, Math.round(heartbeatMs))) : undefined,
  }
}

/** Only what the tunnel's socket can send to. */
function readEndpoint(value: unknown): Endpoint[] {
  const [address = '', port = ''] = typeof value === 'string' ? value.split(' ') : []
  const number = Number(port)
  return isIP(address) !== 0 && !address.includes('%') && Number.isInteger(number) && number > 0 && number < 65_536
    ? [{ address, port: number }]
    : []
}

function readNextHops(value: unknown): NetworkMessage['nextHops'] {
  if (typeof value !== 'object' || value === null) return undefined
  const valid = Object.entries(value).filter(([address, text]) => {
    const nextHop = typeof text === 'string' && parseAddress(text)
    return isIPv4(address) && nextHop && isLinkLocal6(nextHop)
  })
  return Object.fromEntries(valid.slice(0, maxEndpoints))
}
