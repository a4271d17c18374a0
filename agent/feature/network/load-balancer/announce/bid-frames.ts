/**
 * A bid frame has a format number, the text's length, an authentication tag, and the JSON text. Bids have their own
 * EtherType, so that they reach as far as ARP and pass the same firewalls.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import {
  broadcastMac,
  ethernetBytes,
  ethernetFrame,
  etherTypes,
} from '../../../../network/ethernet/neighbour-frames.ts'
import { uint16BigEndian } from '../../../../network/netlink/message.ts'
import type { Bid, Bidder } from './election.ts'

const format = 1
const tagAt = ethernetBytes + 3
const textAt = tagAt + 16
/** With the longest name and addresses a frame has less than 1,280 bytes. */
const bidsAFrame = 14

type Text = [node: string, hardware: string, bids: [string, number, Bid['state']][]]

const tagOf = (key: Uint8Array, text: Uint8Array): Buffer =>
  createHmac('sha256', key)
    .update(text)
    .digest()
    .subarray(0, textAt - tagAt)

export function bidFrames({ node, hardware }: Bidder, bids: readonly Bid[], key: Uint8Array): Buffer[] {
  const frames: Buffer[] = []
  for (let first = 0; first < bids.length; first += bidsAFrame) {
    const said: Text = [
      node,
      hardware,
      bids.slice(first, first + bidsAFrame).map((bid) => [bid.address, bid.score, bid.state]),
    ]
    const text = Buffer.from(JSON.stringify(said))
    const head = [Uint8Array.of(format), uint16BigEndian(text.length), tagOf(key, text)]
    frames.push(ethernetFrame(broadcastMac, Buffer.from(hardware, 'hex'), etherTypes.bids, ...head, text))
  }
  return frames
}

interface BidFrame {
  from: Bidder
  bids: Bid[]
}

function textOf(frame: Buffer): Buffer | undefined {
  if (frame.length < textAt || frame[ethernetBytes] !== format) return undefined
  return frame.subarray(textAt, textAt + frame.readUInt16BE(ethernetBytes + 1))
}

/** Returns undefined for a frame that was not sent under this key. */
export function readBidFrame(frame: Buffer, key: Uint8Array): BidFrame | undefined {
  const text = textOf(frame)
  const isAuthentic = text && timingSafeEqual(tagOf(key, text), frame.subarray(tagAt, textAt))
  return isAuthentic ? readUnverifiedBidFrame(frame) : undefined
}

/** Returns undefined for a malformed frame. */
export function readUnverifiedBidFrame(frame: Buffer): BidFrame | undefined {
  try {
    const [node, hardware, said] = JSON.parse(textOf(frame)?.toString() ?? '') as Text
    const bids = said.map(([address, score, state]) => ({ address, score, state }))
    const isValid =
      typeof node === 'string' && typeof hardware === 'string' && bids.every(({ score }) => Number.isFinite(score))
    return isValid ? { from: { node, hardware }, bids } : undefined
  } catch {
    // Other programs may use the same EtherType.
    return undefined
  }
}
