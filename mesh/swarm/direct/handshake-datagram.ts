import type { NoiseWrap } from '../internals/hyperdht.ts'

/** First bytes of a handshake's datagrams: no packet of UDX begins so. */
const magic = Buffer.from('S6\u0001', 'latin1')
const kinds = ['ask', 'answer'] as const
const tokenBytes = 8
const headBytes = magic.length + 1 + tokenBytes
/** An IPv6 path carries that much everywhere. */
const maxBytes = 1200

/** One of the two messages of a handshake. */
export interface HandshakeDatagram {
  kind: (typeof kinds)[number]
  /**
   * Chosen at random by the initiator and echoed in the response, so that an off-path attacker cannot forge a response.
   */
  token: Buffer
  noise: Buffer
}

export function newToken(): Buffer {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(tokenBytes)))
}

export function encodeHandshakeDatagram({ kind, token, noise }: HandshakeDatagram): Buffer {
  return Buffer.concat([magic, Buffer.of(kinds.indexOf(kind)), token, noise])
}

/** Returns undefined if the datagram is not a handshake message. */
export function decodeHandshakeDatagram(datagram: Buffer): HandshakeDatagram | undefined {
  if (datagram.length <= headBytes || datagram.length > maxBytes) return undefined
  if (!datagram.subarray(0, magic.length).equals(magic)) return undefined
  const kind = kinds[datagram[magic.length]!]
  if (kind === undefined) return undefined
  return { kind, token: datagram.subarray(magic.length + 1, headBytes), noise: datagram.subarray(headBytes) }
}

/** Builds the Noise handshake message, whose payload is the sender's UDX stream id. */
export function encodeStreamId(noise: NoiseWrap, id: number): Buffer {
  return noise.send({ error: 0, firewall: 0, udx: { reusableSocket: false, id, seq: 0 }, secretStream: {} })
}

/** The other end's stream id; undefined for what is no such message, or not meant for this node. */
export function decodeStreamId(noise: NoiseWrap, message: Buffer): number | undefined {
  try {
    const { version, udx } = noise.recv(message)
    return version === 1 ? udx?.id : undefined
  } catch {
    return undefined
  }
}
