import type { PeerKey } from '../../../../../mesh/link/links.ts'
import { PeerCall } from '../../../../framework/peer-rpc.ts'
import { type Field, FieldError, field } from '../../../../framework/request-schema.ts'
import type { Removals, RosterUpdate } from './roster.ts'

export const edgeProtocol = 'edge'

export const purposes = {
  /** The edge node's own API requests. Its link key authenticates them. */
  nodeApi: 'node-api',
  /** A client's TLS connection to the API. */
  apiTls: 'api-tls',
  /** A client's TLS connection to the edge node's kubelet port. */
  kubeletTls: 'kubelet-tls',
  /** No node serves this. Its refusal is a sign of life. */
  probe: 'edge-probe',
}

/** It also keeps the NAT mapping open, so the link sends no pings of its own. */
export const heartbeatMs = 15_000
/** A peer stops reporting an edge node as alive this long after its last heartbeat. */
export const silenceMs = 25_000

/** A full peer tells the leader which edge nodes it hears, whenever they or the leader change, and which have just failed a probe. */
export const aliveEdgesCall = new PeerCall<{ edges: PeerKey[]; failed?: PeerKey[] }, void>('edges-alive', 10_000)

const maxHeartbeatBytes = 32 * 1024
export const maxListLength = 32

function matching(pattern: RegExp): Field<string> {
  return (value, path) => {
    const text = field.string(value, path)
    if (!pattern.test(text)) throw new FieldError(`the field ${path} is malformed`)
    return text
  }
}

function listOf(item: Field<string>): Field<string[]> {
  return (value, path) => field.array(item)(value, path).slice(0, maxListLength)
}

const word = matching(/^[\w.:/+= -]{1,128}$/)

const endpoint: Field<string> = (value, path) => {
  const text = matching(/^[\w.:[\]-]{1,260}$/)(value, path)
  const { host, port } = URL.parse(`udp://${text}`) ?? {}
  if (!host || !Number(port)) throw new FieldError(`the field ${path} is not host:port`)
  return text
}

const announcement = field.object({
  endpoints: listOf(endpoint),
  neighbours: listOf(word),
  site: field.optional(word),
  /** The codes of its active warnings. */
  warnings: listOf(word),
})

const heartbeat = field.object({
  /** The digest of its roster. Only the peer that it uses as its uplink gets this. */
  roster: field.optional(word),
  /** Its worker runs. */
  isAlive: field.boolean,
  /** Sent to the uplink at the start of a session, and after a change. */
  announcement: field.optional(announcement),
})

export type Announcement = ReturnType<typeof announcement>
export type Heartbeat = ReturnType<typeof heartbeat>

/** The response to a heartbeat has `status`. A peer also sends a changed roster unasked. */
export interface PeerMessage {
  status?: { timeMs: number; level: number; hasLeader: boolean }
  roster?: RosterUpdate
  /** Sent by the uplink once in a session, and after a change. */
  recoveryPublicKey?: string
  /** Sent like `recoveryPublicKey`. */
  removals?: Removals
}

export const encodeMessage = (message: Heartbeat | PeerMessage): Buffer => Buffer.from(JSON.stringify(message))

/** Throws for a malformed message, which ends the session. */
export function decodeHeartbeat(bytes: Uint8Array): Heartbeat {
  if (bytes.byteLength > maxHeartbeatBytes) throw new RangeError(`a heartbeat has more than ${maxHeartbeatBytes} bytes`)
  return heartbeat(JSON.parse(Buffer.from(bytes).toString()), '')
}

export const decodePeerMessage = (bytes: Uint8Array): PeerMessage => JSON.parse(Buffer.from(bytes).toString())
