import { ptr } from 'bun:ffi'
import type { Address } from '../address/address.ts'
import { bindSocket, closeDescriptor, openSocket, SystemCallError, setSocketOption } from '../netlink/libc.ts'
import { concatenate, uint16BigEndian, uint32 } from '../netlink/message.ts'
import { advertisement, ethernetBytes, etherTypes, icmpv6, solicitation } from './neighbour-frames.ts'

const domains = { ipv6: 10, packet: 17 }
const [datagram, raw, nonBlocking, closeOnExec] = [2, 3, 0x800, 0x80000]

/**
 * A packet(7) socket for the frames of one type on one device. Throws SystemCallError.
 * @param conditions BPF instructions that end the program for unwanted frames, and fall through for the others
 */
export function openPacketSocket(device: number, type: number, conditions = neighbourConditions(type)): number {
  return prepared(openSocket(domains.packet, raw | nonBlocking | closeOnExec, 0), (fd) => {
    const program = filterOf(device, conditions)
    // struct sock_fprog, with the program behind it: one buffer, which lives as long as the call.
    const option = new Uint8Array(new ArrayBuffer(16 + program.length))
    option.set(program, 16)
    new BigUint64Array(option.buffer).set([BigInt(program.length / 8), BigInt(ptr(option, 16))])
    const [socketLevel, attachFilter] = [1, 26]
    setSocketOption(fd, socketLevel, attachFilter, option.subarray(0, 16))
    bindSocket(
      fd,
      concatenate(Uint8Array.of(domains.packet, 0), uint16BigEndian(type), uint32(device), new Uint8Array(12)),
    )
  })
}

/** While this socket is open, the interface and switches with MLD snooping deliver the group's frames. */
export function joinGroup(device: number, group: Address): number {
  const [ipv6Level, addMembership] = [41, 20]
  return prepared(openSocket(domains.ipv6, datagram | closeOnExec, 0), (fd) =>
    setSocketOption(fd, ipv6Level, addMembership, concatenate(group, uint32(device))),
  )
}

function prepared(fd: number, prepare: (fd: number) => void): number {
  try {
    prepare(fd)
    return fd
  } catch (error) {
    closeDescriptor(fd)
    throw error
  }
}

const [loadWord, loadByte, ifEqual, ifAbove, ifAtLeast, keep] = [0x20, 0x30, 0x15, 0x25, 0x35, 0x06]

const instruction = (code: number, value: number, skipIf = 0, skipElse = 0): Uint8Array =>
  concatenate(Uint8Array.of(code, 0, skipIf, skipElse), uint32(value))

const within = (load: number, at: number, least: number, most = least): Uint8Array[] => [
  instruction(load, at),
  instruction(ifAbove, most, 1),
  instruction(ifAtLeast, least, 1),
  instruction(keep, 0),
]

/** Without these, the socket would get all IPv6 traffic. */
function neighbourConditions(type: number): Uint8Array[] {
  if (type !== etherTypes.ipv6) return []
  return [
    ...within(loadByte, ethernetBytes + 6, icmpv6),
    ...within(loadByte, ethernetBytes + 40, solicitation, advertisement),
  ]
}

/** Selects the TCP SYNs to these addresses of one family, by their last four bytes. Beyond 255 addresses, it selects all SYNs. */
export function synConditions(addresses: readonly Address[]): Uint8Array[] {
  const [protocolAt, headerBytes] = addresses[0]!.length === 4 ? [9, 20] : [6, 40]
  const [tcp, and, syn, ack] = [6, 0x54, 0x02, 0x10]
  const isSyn = [
    ...within(loadByte, ethernetBytes + protocolAt, tcp),
    instruction(loadByte, ethernetBytes + headerBytes + 13),
    instruction(and, syn | ack),
    instruction(ifEqual, syn, 1),
    instruction(keep, 0),
  ]
  if (addresses.length > 255) return isSyn
  const comparisons = addresses.map((address, index) =>
    instruction(ifEqual, Buffer.from(address).readUInt32BE(address.length - 4), addresses.length - index),
  )
  return [...isSyn, instruction(loadWord, ethernetBytes + headerBytes - 4), ...comparisons, instruction(keep, 0)]
}

/** A classic BPF filter. Without it the socket would also get frames for other hosts and VLANs. */
function filterOf(device: number, conditions: Uint8Array[]): Uint8Array {
  const [packetType, deviceIndex, multicast] = [0xfffff004, 0xfffff008, 2]
  const isForUs = [...within(loadWord, packetType, 0, multicast), ...within(loadWord, deviceIndex, device)]
  return concatenate(...isForUs, ...conditions, instruction(keep, 0xffff))
}

/** Errors of an interface that is down, gone or full count as lost frames. */
export function whileUp<T>(call: () => T): T | undefined {
  try {
    return call()
  } catch (error) {
    if (error instanceof SystemCallError) return undefined
    throw error
  }
}
