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

/** Returns undefined for a frame that no node of this cluster sent. */
export function readBidFrame(frame: Buffer, key: Uint8Array): { from: Bidder; bids: Bid[] } | undefined {
  if (frame.length < textAt || frame[ethernetBytes] !== format) return undefined
  const text = frame.subarray(textAt, textAt + frame.readUInt16BE(ethernetBytes + 1))
  if (!timingSafeEqual(tagOf(key, text), frame.subarray(tagAt, textAt))) return undefined
  const [node, hardware, bids] = JSON.parse(text.toString()) as Text
  return { from: { node, hardware }, bids: bids.map(([address, score, state]) => ({ address, score, state })) }
}
