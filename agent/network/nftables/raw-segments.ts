import { type Flow, ipProtocols } from '../netlink/conntrack.ts'
import { closeDescriptor, openSocket, SystemCallError, setSocketOption, trySendTo } from '../netlink/libc.ts'

export interface SocketAddress {
  /** 4 or 16 bytes. */
  address: Uint8Array
  port: number
}

/** One direction of a TCP connection, with the addresses that its receiver knows. */
export interface Direction {
  from: SocketAddress
  to: SocketAddress
}

export const towardsClient = (flow: Flow): Direction => ({
  from: { address: flow.destination, port: flow.destinationPort },
  to: { address: flow.source, port: flow.sourcePort },
})

export const towardsServer = (flow: Flow): Direction => ({
  from: { address: flow.replyDestination, port: flow.replyDestinationPort },
  to: { address: flow.replySource, port: flow.replySourcePort },
})

export interface SegmentHeader {
  sequence: number
  acknowledgment: number
  flags: number
  window: number
}

const tcpHeaderBytes = 20
const hopLimit = 64
/** Packets for a host that does not answer ARP stay in the buffer for seconds, and must not crowd out the others. */
const sendBufferBytes = 16 * 1024 * 1024

/**
 * Sends one empty TCP segment in each direction. `from` need not be an address of this host. A segment that the kernel
 * refuses is dropped. Throws SystemCallError without CAP_NET_RAW, or with a `mark` and without CAP_NET_ADMIN.
 */
export function sendSegments(directions: readonly Direction[], header: SegmentHeader, mark = 0): void {
  for (const [family, ofFamily] of Map.groupBy(directions, ({ to }) => (to.address.length === 4 ? 2 : 10))) {
    const [raw, nonBlocking, closeOnExec, withIpHeader] = [3, 0x800, 0x80000, 255]
    const socket = openSocket(family, raw | nonBlocking | closeOnExec, withIpHeader)
    try {
      configure(socket, mark)
      const target = Buffer.alloc(28)
      target.writeUInt16LE(family)
      for (const direction of ofFamily) {
        target.set(direction.to.address, family === 2 ? 4 : 8)
        trySendTo(socket, packetOf(direction, header), target)
      }
    } finally {
      closeDescriptor(socket)
    }
  }
}

function configure(socket: number, mark: number): void {
  const [socketLevel, forcedSendBuffer, packetMark] = [1, 32, 36]
  const set = (option: number, value: number) =>
    setSocketOption(socket, socketLevel, option, new Uint8Array(Uint32Array.of(value).buffer))
  if (mark !== 0) set(packetMark, mark)
  try {
    set(forcedSendBuffer, sendBufferBytes)
  } catch (error) {
    // In a user namespace the default size has to do.
    if (!(error instanceof SystemCallError)) throw error
  }
}

/** The headers up to the addresses. The kernel fills in the length and the checksum of IPv4. */
const ipv4Header = Uint8Array.of(0x45, 0, 0, 0, 0, 0, 0, 0, hopLimit, ipProtocols.tcp, 0, 0)
const ipv6Header = Uint8Array.of(0x60, 0, 0, 0, 0, tcpHeaderBytes, ipProtocols.tcp, hopLimit)

function packetOf({ from, to }: Direction, { sequence, acknowledgment, flags, window }: SegmentHeader): Buffer {
  const ipHeader = to.address.length === 4 ? ipv4Header : ipv6Header
  const tcp = ipHeader.length + 2 * to.address.length
  const packet = Buffer.alloc(tcp + tcpHeaderBytes)
  packet.set(ipHeader)
  packet.set(from.address, ipHeader.length)
  packet.set(to.address, ipHeader.length + to.address.length)
  packet.writeUInt16BE(from.port, tcp)
  packet.writeUInt16BE(to.port, tcp + 2)
  packet.writeUInt32BE(sequence, tcp + 4)
  packet.writeUInt32BE(acknowledgment, tcp + 8)
  packet[tcp + 12] = (tcpHeaderBytes / 4) << 4
  packet[tcp + 13] = flags
  packet.writeUInt16BE(window, tcp + 14)
  let sum = ipProtocols.tcp + tcpHeaderBytes
  for (let at = ipHeader.length; at < packet.length; at += 2) sum += packet.readUInt16BE(at)
  packet.writeUInt16BE(0xffff - (sum % 0xffff), tcp + 16)
  return packet
}
