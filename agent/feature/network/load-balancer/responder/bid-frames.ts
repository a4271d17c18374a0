/**
 * A frame has a format number, the text's length, an authentication tag, and the JSON text. Bids and lists of
 * connections have their own EtherType, so that they reach as far as ARP and pass the same firewalls.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import {
  broadcastMac,
  ethernetBytes,
  ethernetFrame,
  etherTypes,
} from '../../../../network/ethernet/neighbour-frames.ts'
import { uint16BigEndian } from '../../../../network/netlink/message.ts'
import type { Bid, Bidder } from '../election/election.ts'
import type { ConnectionPage } from '../handover/connection-pages.ts'

/** A node ignores the formats that it does not know. */
const formats = { bids: 1, connections: 2 }
const tagAt = ethernetBytes + 3
const textAt = tagAt + 16
/** With the longest name and addresses a frame has less than 1,280 bytes. */
const bidsAFrame = 12

type Text = [node: string, hardware: string, bids: [string, number, Bid['state']][], nextHops?: string[]]

const tagOf = (key: Uint8Array, text: Uint8Array): Buffer =>
  createHmac('sha256', key)
    .update(text)
    .digest()
    .subarray(0, textAt - tagAt)

function frameOf(format: number, to: Uint8Array, from: string, content: unknown, key: Uint8Array): Buffer {
  const text = Buffer.from(JSON.stringify(content))
  const head = [Uint8Array.of(format), uint16BigEndian(text.length), tagOf(key, text)]
  return ethernetFrame(to, Buffer.from(from, 'hex'), etherTypes.bids, ...head, text)
}

export function bidFrames({ node, hardware, nextHops }: Bidder, bids: readonly Bid[], key: Uint8Array): Buffer[] {
  const frames: Buffer[] = []
  for (let first = 0; first < bids.length; first += bidsAFrame) {
    const said: Text = [
      node,
      hardware,
      bids.slice(first, first + bidsAFrame).map((bid) => [bid.address, bid.score, bid.state]),
      nextHops,
    ]
    frames.push(frameOf(formats.bids, broadcastMac, hardware, said, key))
  }
  return frames
}

/** @param to a hardware address; absent for all nodes */
export const pageFrame = (page: ConnectionPage, key: Uint8Array, to?: string): Buffer =>
  frameOf(formats.connections, to ? Buffer.from(to, 'hex') : broadcastMac, page.hardware, page, key)

interface BidFrame {
  from: Bidder
  bids: Bid[]
}

function textOf(frame: Buffer, format: number): Buffer | undefined {
  if (frame.length < textAt || frame[ethernetBytes] !== format) return undefined
  return frame.subarray(textAt, textAt + frame.readUInt16BE(ethernetBytes + 1))
}

function authenticText(frame: Buffer, format: number, key: Uint8Array): Buffer | undefined {
  const text = textOf(frame, format)
  return text && timingSafeEqual(tagOf(key, text), frame.subarray(tagAt, textAt)) ? text : undefined
}

function parsed(text: Buffer | undefined): unknown {
  try {
    return text && JSON.parse(text.toString())
  } catch {
    // Other programs may use the same EtherType.
    return undefined
  }
}

/** Returns undefined for a frame that was not sent under this key. */
export const readBidFrame = (frame: Buffer, key: Uint8Array): BidFrame | undefined =>
  bidsOf(parsed(authenticText(frame, formats.bids, key)))

/** Returns undefined for a malformed frame. */
export const readUnverifiedBidFrame = (frame: Buffer): BidFrame | undefined =>
  bidsOf(parsed(textOf(frame, formats.bids)))

/** Returns undefined for a frame that was not sent under this key, or is malformed. */
export function readPageFrame(frame: Buffer, key: Uint8Array): ConnectionPage | undefined {
  const page = parsed(authenticText(frame, formats.connections, key)) as ConnectionPage | undefined
  const isValid =
    page &&
    [page.hardware, page.address, page.nextHop, page.connections].every(isText) &&
    [page.index, page.count].every((number) => Number.isInteger(number) && number >= 0)
  return isValid ? page : undefined
}

const isText = (value: unknown): value is string => typeof value === 'string'

function bidsOf(text: unknown): BidFrame | undefined {
  if (!Array.isArray(text)) return undefined
  const [node, hardware, said, hops] = text as Text
  if (!isText(node) || !isText(hardware) || !Array.isArray(said) || !said.every(Array.isArray)) return undefined
  const bids = said.map(([address, score, state]) => ({ address, score, state }))
  const nextHops = Array.isArray(hops) ? hops.filter(isText) : undefined
  return bids.every(({ score }) => Number.isFinite(score)) ? { from: { node, hardware, nextHops }, bids } : undefined
}
