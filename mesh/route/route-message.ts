import type { PeerKey } from '../link/links.ts'
import type { Announcement, RouteOffer } from './route-table.ts'

/** What a routed datagram is for. Append only: the position is the wire format. */
const services = ['raft', 'report'] as const
export type Service = (typeof services)[number]

/**
 * How a datagram travels. A `routine` one follows the tree and may wait for others. A `redundant` one takes every uplink,
 * because the parent may be dead. Append only.
 */
const modes = ['normal', 'routine', 'redundant'] as const
export type Mode = (typeof modes)[number]

export interface RoutedDatagram {
  from: PeerKey
  to: PeerKey
  service: Service
  mode: Mode
  /** The number of nodes that have forwarded it. */
  hops: number
  bytes: Uint8Array
}

/** An announcement names the log that it is about. Nodes of different logs do not route for each other. */
export interface NamedAnnouncement extends Announcement {
  log: string
}

/** The first byte of a message. */
const [announcementMark, datagramsMark] = [1, 2]
/** u8 service, mode, hops, length of `from`, length of `to`; u32 length of the bytes (little endian). */
const headerBytes = 9
const maxKeys = 4096

/** JSON. Fields may only be added. */
export function encodeAnnouncement(announcement: NamedAnnouncement): Buffer {
  return Buffer.from(`${String.fromCharCode(announcementMark)}${JSON.stringify(announcement)}`)
}

export function encodedBytes({ from, to, bytes }: RoutedDatagram): number {
  return headerBytes + from.length + to.length + bytes.byteLength
}

export function encodeDatagrams(datagrams: readonly RoutedDatagram[]): Buffer {
  const message = Buffer.allocUnsafe(datagrams.reduce((sum, datagram) => sum + encodedBytes(datagram), 1))
  let offset = message.writeUInt8(datagramsMark)
  for (const { from, to, service, mode, hops, bytes } of datagrams) {
    message.set([services.indexOf(service), modes.indexOf(mode), hops, from.length, to.length], offset)
    offset = message.writeUInt32LE(bytes.byteLength, offset + 5)
    offset += message.write(from + to, offset, 'latin1')
    message.set(bytes, offset)
    offset += bytes.byteLength
  }
  return message
}

/** Throws if the message is malformed. Messages, services and modes of later releases are skipped. */
export function decodeRouteMessage(bytes: Uint8Array): NamedAnnouncement | RoutedDatagram[] {
  const message = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (message[0] === announcementMark) return parseAnnouncement(message.toString('utf8', 1))
  const datagrams: RoutedDatagram[] = []
  for (let offset = 1; message[0] === datagramsMark && offset < message.byteLength;) {
    const length = message.readUInt32LE(offset + 5)
    const [service, mode, hops] = [services[message[offset]!], modes[message[offset + 1]!], message[offset + 2]!]
    const fromAt = offset + headerBytes
    const toAt = fromAt + message[offset + 3]!
    const bytesAt = toAt + message[offset + 4]!
    offset = bytesAt + length
    if (offset > message.byteLength) throw new Error('a routed datagram is truncated')
    if (service === undefined || mode === undefined) continue
    const [from, to] = [message.toString('latin1', fromAt, toAt), message.toString('latin1', toAt, bytesAt)]
    datagrams.push({ from, to, service, mode, hops, bytes: message.subarray(bytesAt, offset) })
  }
  return datagrams
}

function parseAnnouncement(text: string): NamedAnnouncement {
  const { log, offer, below } = JSON.parse(text) as Partial<NamedAnnouncement>
  if (typeof log !== 'string' || !isKeys(below) || (offer !== undefined && !isOffer(offer))) {
    throw new Error('a route announcement is malformed')
  }
  return { log, offer, below: [...new Set(below)] }
}

function isOffer({ path, term, rttMs, voters, unreachable }: RouteOffer): boolean {
  return [path, voters, unreachable].every(isKeys) && Number.isSafeInteger(term) && Number.isFinite(rttMs)
}

function isKeys(value: unknown): value is PeerKey[] {
  return Array.isArray(value) && value.length <= maxKeys && value.every((key) => typeof key === 'string')
}
