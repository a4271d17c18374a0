/** ARP (RFC 826, RFC 5227) and neighbour discovery (RFC 4861) as whole Ethernet frames. */
import { type Address, addressOf } from '../address/address.ts'
import { uint16BigEndian } from '../netlink/message.ts'

export const etherTypes = { ipv4: 0x0800, arp: 0x0806, ipv6: 0x86dd, bids: 0x88b5 }
export const ethernetBytes = 14
export const broadcastMac = new Uint8Array(6).fill(255)
export const icmpv6 = 58
export const solicitation = 135
export const advertisement = 136

/** Of Ethernet and IPv4, with the lengths of their addresses, up to the low byte of the operation. */
const arpBeginning = Buffer.of(0, 1, 8, 0, 6, 4, 0)
const [request, reply] = [1, 2]
const allNodes = { hardware: Uint8Array.of(0x33, 0x33, 0, 0, 0, 1), address: addressOf('ff02::1') }
/** A packet that has crossed a router has a lower hop limit. */
const hopLimit = 255

export interface Station {
  hardware: Uint8Array
  address: Address
}

/** A neighbour's own addresses, and the address that it asks for, if any. */
export interface NeighbourMessage {
  from: Station
  asked?: Address
}

export const ethernetFrame = (to: Uint8Array, from: Uint8Array, type: number, ...body: Uint8Array[]): Buffer =>
  Buffer.concat([to, from, uint16BigEndian(type), ...body])

/** Returns undefined for any other frame. The result shares the frame's bytes. */
export function readNeighbourFrame(frame: Buffer): NeighbourMessage | undefined {
  const body = frame.subarray(ethernetBytes)
  if (body.length < 28) return undefined
  if (frame.readUInt16BE(12) === etherTypes.arp) {
    if (!arpBeginning.equals(body.subarray(0, 7))) return undefined
    const from = { hardware: body.subarray(8, 14), address: body.subarray(14, 18) }
    const target = body.subarray(24, 28)
    return body[7] === request && !target.equals(from.address) ? { from, asked: target } : { from }
  }
  if (body.length < 64 || body[6] !== icmpv6 || body[7] !== hopLimit || body[41] !== 0) return undefined
  const hardware = frame.subarray(6, 12)
  const target = body.subarray(48, 64)
  if (body[40] === solicitation) return { from: { hardware, address: body.subarray(8, 24) }, asked: target }
  return body[40] === advertisement ? { from: { hardware, address: target } } : undefined
}

/** The ARP request or neighbour solicitation for an address. */
export function requestFrame(own: Station, address: Address): Buffer {
  if (address.length === 4) return arpFrame(broadcastMac, request, own, { hardware: new Uint8Array(6), address })
  const group = solicitedGroup(address)
  const to = { hardware: Uint8Array.of(0x33, 0x33, ...group.subarray(12)), address: group }
  const head = Uint8Array.of(solicitation, 0, 0, 0, 0, 0, 0, 0)
  const sourceHardwareOption = Uint8Array.of(1, 1)
  return icmpv6Frame(own, to, Buffer.concat([head, address, sourceHardwareOption, own.hardware]))
}

/** The ARP reply or neighbour advertisement for a request. */
export function replyFrame(own: Station, asker: Station): Buffer {
  if (own.address.length === 4) return arpFrame(asker.hardware, reply, own, asker)
  // Duplicate address detection has no source address, so the reply goes to all nodes.
  return advertisementFrame(own, asker.address.some(Boolean) ? asker : allNodes)
}

/** Announces the address to all neighbours. For IPv4 it also probes for another device that uses it. */
export function announcementFrames(own: Station): Buffer[] {
  if (own.address.length === 16) return [advertisementFrame(own, allNodes)]
  const target = { hardware: new Uint8Array(6), address: own.address }
  // Some devices learn from requests alone, others from replies.
  return [
    arpFrame(broadcastMac, request, own, target),
    arpFrame(broadcastMac, reply, own, own),
    arpFrame(broadcastMac, request, { ...own, address: new Uint8Array(4) }, target),
  ]
}

/** The multicast group in which an IPv6 address is asked for. */
export const solicitedGroup = (address: Address): Address =>
  Buffer.concat([addressOf('ff02::1:ff00:0').subarray(0, 13), address.subarray(13)])

function arpFrame(to: Uint8Array, operation: number, sender: Station, target: Station): Buffer {
  const stations = [sender, target].flatMap(({ hardware, address }) => [hardware, address])
  return ethernetFrame(to, sender.hardware, etherTypes.arp, arpBeginning, Uint8Array.of(operation), ...stations)
}

function advertisementFrame(own: Station, to: Station): Buffer {
  const [solicited, override] = [0x40, 0x20]
  const head = Uint8Array.of(advertisement, 0, 0, 0, to === allNodes ? override : solicited | override, 0, 0, 0)
  const targetHardwareOption = Uint8Array.of(2, 1)
  return icmpv6Frame(own, to, Buffer.concat([head, own.address, targetHardwareOption, own.hardware]))
}

/** Fills in the message's checksum. */
function icmpv6Frame(own: Station, to: Station, message: Buffer): Buffer {
  const summed = Buffer.concat([own.address, to.address, Uint8Array.of(0, message.length, 0, icmpv6), message])
  let sum = 0
  for (let at = 0; at < summed.length; at += 2) sum += summed.readUInt16BE(at)
  message.writeUInt16BE(0xffff - (sum % 0xffff || 0xffff), 2)
  const header = Uint8Array.of(0x60, 0, 0, 0, 0, message.length, icmpv6, hopLimit)
  return ethernetFrame(to.hardware, own.hardware, etherTypes.ipv6, header, own.address, to.address, message)
}
