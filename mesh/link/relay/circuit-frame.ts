import b4a from 'b4a'
import { maxPayloadBytes } from '../frame.ts'
import type { PeerKey } from '../links.ts'

/**
 * What goes over the channel with a peer that relays, or that is relayed for: kind (1 byte), circuit (4 bytes, little
 * endian), the rest. A circuit's number is drawn by the end that names it first: even ones by that with the smaller key.
 */
export type CircuitFrame =
  /** To the relay: connect me with that peer. */
  | { kind: 'open'; circuit: number; peer: PeerKey }
  /** From the relay: that peer wants to be connected. */
  | { kind: 'incoming'; circuit: number; peer: PeerKey }
  | { kind: 'data'; circuit: number; bytes: Uint8Array }
  /** Bytes that may come beyond those allowed before. */
  | { kind: 'credit'; circuit: number; bytes: number }
  | { kind: 'close'; circuit: number; reason: string }
  /**
   * Of circuit 0, at the begin: this node knows windows other than the first. Of another, from the relay: so many bytes may
   * be on their way in each direction, not only `circuitWindowBytes`.
   */
  | { kind: 'window'; circuit: number; bytes: number }

/** Of a circuit, in one message: with its head it is one frame of the link, which nobody has to put together. */
export const maxDataBytes = maxPayloadBytes - 5

const kinds = ['open', 'incoming', 'data', 'credit', 'close', 'window'] as const
const headBytes = 5
const keyBytes = 32
const maxReasonBytes = 200

export function encodeCircuitFrame(frame: CircuitFrame): Buffer {
  const body = bodyOf(frame)
  const message = Buffer.allocUnsafe(headBytes + body.byteLength)
  message[0] = kinds.indexOf(frame.kind)
  message.writeUInt32LE(frame.circuit, 1)
  message.set(body, headBytes)
  return message
}

/** A message of data, which goes on under another number: the message itself, changed. */
export function renumber(message: Uint8Array, circuit: number): Uint8Array {
  b4a.writeUInt32LE(message, circuit, 1)
  return message
}

function bodyOf(frame: CircuitFrame): Uint8Array {
  switch (frame.kind) {
    case 'open':
    case 'incoming':
      return Buffer.from(frame.peer, 'hex')
    case 'data':
      return frame.bytes
    case 'credit':
    case 'window': {
      const body = Buffer.alloc(4)
      body.writeUInt32LE(frame.bytes)
      return body
    }
    case 'close':
      return Buffer.from(frame.reason).subarray(0, maxReasonBytes)
  }
}

/** Undefined for what is no frame, or one of a kind that this build does not know. */
export function decodeCircuitFrame(message: Uint8Array): CircuitFrame | undefined {
  if (message.byteLength < headBytes) return undefined
  const kind = kinds[message[0]!]
  const circuit = b4a.readUInt32LE(message, 1)
  const body = message.subarray(headBytes)
  switch (kind) {
    case 'open':
    case 'incoming':
      return body.byteLength === keyBytes ? { kind, circuit, peer: b4a.toString(body, 'hex') } : undefined
    case 'data':
      return { kind, circuit, bytes: body }
    case 'credit':
    case 'window':
      return body.byteLength === 4 ? { kind, circuit, bytes: b4a.readUInt32LE(body, 0) } : undefined
    case 'close':
      return { kind, circuit, reason: b4a.toString(body.subarray(0, maxReasonBytes)) }
    case undefined:
      return undefined
  }
}
