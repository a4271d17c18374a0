import type { Seq } from './sequence.ts'

/**
 * UDX packets, wire version 1 (libudx). 20 bytes of header, little endian:
 * u8 magic 255, u8 version 1, u8 types, u8 data offset, u32 receiver's stream id, u32 rwnd in bytes, u32 seq, u32 ack;
 * then pairs of u32 [start, end) of a SACK, or the padding of libudx's MTU probe; the payload begins at 20 + data offset.
 */
export const headerBytes = 20
const magic = 255
const version = 1

/** Bits of the type field; a plain acknowledgement has none. */
export const PacketType = { DATA: 1, END: 2, SACK: 4, MESSAGE: 8, DESTROY: 16, HEARTBEAT: 32 } as const

/**
 * Skein's additions to the type field, which libudx ignores. `ACK_MAY_WAIT`: the sender's timers allow
 * for a delayed acknowledgement. `ACK_WAITED` is sent only in response to that: the low 12 bits of rwnd then hold the delay.
 */
export const AckFlag = { ACK_MAY_WAIT: 64, ACK_WAITED: 128 } as const
const ackDelayUnits = 4096
const ackDelayUnitsPerMs = 16

/** libudx writes no more. */
export const maxSackRanges = 50

/** [start, end). */
export interface SackRange {
  start: Seq
  end: Seq
}

export interface Packet {
  /** Sum of `PacketType`s. */
  types: number
  /** Bytes the sender of this packet is ready to receive. */
  rwnd: number
  seq: Seq
  /** The next seq its sender expects. */
  ack: Seq
  /** How long its sender held this acknowledgement back. */
  ackDelayMs: number
  sacks: SackRange[]
  /** A view of the datagram. */
  payload: Uint8Array
}

/** The id of the stream that a datagram is for; undefined when it is no UDX packet of this version. */
export function streamIdOf(datagram: Uint8Array): number | undefined {
  if (datagram.length < headerBytes || datagram[0] !== magic || datagram[1] !== version) return undefined
  return readUint32(datagram, 4)
}

/** Reads a datagram of which `streamIdOf` gave an id; undefined when it is cut short. */
export function decodePacket(datagram: Uint8Array): Packet | undefined {
  const types = datagram[2]!
  const offset = datagram[3]!
  const start = headerBytes + offset
  if (start > datagram.length) return undefined
  const rwnd = readUint32(datagram, 8)
  const delay = (types & AckFlag.ACK_WAITED) === 0 ? 0 : rwnd % ackDelayUnits
  return {
    types,
    rwnd: rwnd - delay,
    ackDelayMs: delay / ackDelayUnitsPerMs,
    seq: readUint32(datagram, 12),
    ack: readUint32(datagram, 16),
    sacks: (types & PacketType.SACK) === 0 ? noRanges : readRanges(datagram, offset),
    payload: start === datagram.length ? noBytes : datagram.subarray(start),
  }
}

/** Acknowledgements of libudx say where the ranges end by the datagram's length, and leave the data offset 0. */
function readRanges(datagram: Uint8Array, offset: number): SackRange[] {
  const bytes = offset > 0 ? offset : datagram.length - headerBytes
  const count = Math.min(bytes >> 3, maxSackRanges)
  const ranges: SackRange[] = []
  for (let at = headerBytes; ranges.length < count; at += 8) {
    ranges.push({ start: readUint32(datagram, at), end: readUint32(datagram, at + 4) })
  }
  return ranges
}

export interface Header {
  types: number
  remoteId: number
  rwnd: number
  seq: Seq
  ack: Seq
  ackDelayMs?: number
}

/** A datagram with room for the payload, which the caller copies to `headerBytes`. */
export function allocatePacket(payloadBytes: number): Uint8Array {
  const datagram = Buffer.allocUnsafe(headerBytes + payloadBytes)
  datagram[3] = 0
  return datagram
}

/** Writes all of the header but the data offset. */
export function writeHeader(datagram: Uint8Array, header: Header): void {
  datagram[0] = magic
  datagram[1] = version
  const { types, rwnd, ackDelayMs } = header
  // A window that is almost closed must not be rounded down to zero.
  const hasDelay = ackDelayMs !== undefined && rwnd >= ackDelayUnits
  const delay = hasDelay ? Math.min(Math.floor(ackDelayMs * ackDelayUnitsPerMs), ackDelayUnits - 1) : 0
  datagram[2] = hasDelay ? types | AckFlag.ACK_WAITED : types
  writeUint32(datagram, 4, header.remoteId)
  writeUint32(datagram, 8, hasDelay ? rwnd - (rwnd % ackDelayUnits) + delay : rwnd)
  writeUint32(datagram, 12, header.seq)
  writeUint32(datagram, 16, header.ack)
}

/** A packet without data; `sacks` makes it a SACK. */
export function encodeControl(header: Header, sacks: readonly SackRange[] = noRanges): Uint8Array {
  const datagram = allocatePacket(sacks.length * 8)
  writeHeader(datagram, sacks.length > 0 ? { ...header, types: header.types | PacketType.SACK } : header)
  sacks.forEach(({ start, end }, index) => {
    writeUint32(datagram, headerBytes + index * 8, start)
    writeUint32(datagram, headerBytes + index * 8 + 4, end)
  })
  return datagram
}

export function encodeMessage(header: Omit<Header, 'types'>, payload: Uint8Array): Uint8Array {
  const datagram = allocatePacket(payload.length)
  writeHeader(datagram, { ...header, types: PacketType.MESSAGE })
  datagram.set(payload, headerBytes)
  return datagram
}

/** For relays: the packet goes on untouched but for the stream it is for. */
export function rewriteStreamId(datagram: Uint8Array, id: number): void {
  writeUint32(datagram, 4, id)
}

export function seqOf(datagram: Uint8Array): Seq {
  return readUint32(datagram, 12)
}

export function typesOf(datagram: Uint8Array): number {
  return datagram[2]!
}

const noRanges: SackRange[] = []
const noBytes = new Uint8Array(0)

// Shifts instead of a DataView: more than twice as fast for datagrams seen once (Bun 1.5.0).
function readUint32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
}

function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value
  bytes[at + 1] = value >>> 8
  bytes[at + 2] = value >>> 16
  bytes[at + 3] = value >>> 24
}
