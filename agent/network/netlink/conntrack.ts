import {
  type Attributes,
  concatenate,
  encodeAttributes,
  findAttribute,
  flags,
  type Message,
  nested,
  readUint32BigEndian,
  uint16BigEndian,
  uint32BigEndian,
} from './message.ts'
import { errnos, families, NetlinkError, NetlinkSocket } from './socket.ts'

/** A connection the kernel tracks, as its first packet saw it and as answers come. */
export interface Flow {
  protocol: number
  /** The connection's first packet: from the client to what the client asked for. */
  source: Uint8Array
  sourcePort: number
  destination: Uint8Array
  destinationPort: number
  /** Who answers: the endpoint, where the destination was translated. */
  replySource: Uint8Array
  replySourcePort: number
  /** Where replies are sent: the client, or the address that hides it. */
  replyDestination: Uint8Array
  replyDestinationPort: number
  /** A packet has come back. */
  isAnswered: boolean
  mark: number
}

export const ipProtocols = { tcp: 6, udp: 17 }

const conntrackSubsystem = 1
const messageKinds = { new: 0, get: 1, delete: 2 }
const attributes = { original: 1, reply: 2, status: 3, protocolInfo: 4, timeout: 7, mark: 8, statusMask: 26 }
const seenReplyBit = 2
/** IPS_FIXED_TIMEOUT, with the bits that the kernel refuses to clear: seen reply, assured and confirmed. */
const fixedTimeoutStatus = 0x400 | seenReplyBit | 4 | 8
const EBUSY = 16
const tupleAttributes = { ip: 1, protocol: 2 }
const ipAttributes = { sourceV4: 1, destinationV4: 2, sourceV6: 3, destinationV6: 4 }
const protocolAttributes = { number: 1, sourcePort: 2, destinationPort: 3 }
const tcpInfoAttribute = 1
const tcpStateAttribute = 1
/** ESTABLISHED, FIN_WAIT and CLOSE_WAIT in `enum tcp_conntrack`: at least one end may still wait for data. */
const openTcpStates: readonly number[] = [3, 4, 5]

/** Connection tracking of this network namespace, by ctnetlink. Listing holds the thread: some microseconds a flow. */
export class ConntrackNetlink {
  readonly #socket = new NetlinkSocket(families.netfilter)

  /** Flows of these protocols. `family` is 2 for IPv4, 10 for IPv6. */
  flows(family: number, ...protocols: number[]): Flow[] {
    const type = (conntrackSubsystem << 8) | messageKinds.get
    return this.#socket
      .request('list flows', type, flags.dump, Uint8Array.of(family, 0, 0, 0))
      .flatMap(({ body }) => decodeFlow(body, protocols) ?? [])
  }

  /** The TCP flows of both families that have had no reply. Recent kernels leave out the others, which is much faster. */
  unansweredFlows(): Flow[] {
    const filter = encodeAttributes([
      [attributes.status, uint32BigEndian(0)],
      [attributes.statusMask, uint32BigEndian(seenReplyBit)],
    ])
    const type = (conntrackSubsystem << 8) | messageKinds.get
    return this.#socket
      .request('list flows', type, flags.dump, concatenate(new Uint8Array(4), filter))
      .flatMap(({ body }) => decodeFlow(body, [ipProtocols.tcp]) ?? [])
      .filter(({ isAnswered }) => !isAnswered)
  }

  /**
   * The established and half-closed TCP flows of both families, and undefined for each other entry, so that the caller can
   * pause anywhere in the table. Consume all of them before another call.
   */
  *scan(): Generator<Flow | undefined> {
    const type = (conntrackSubsystem << 8) | messageKinds.get
    for (const { body } of this.#socket.stream('list flows', type, flags.dump, new Uint8Array(4)))
      yield openTcpStates.includes(tcpStateOf(body)) ? decodeFlow(body, [ipProtocols.tcp]) : undefined
  }

  /** Replaces the flow's mark, and ends the entry after a time that packets do not extend. False if that is refused. */
  markAndExpire(flow: Flow, mark: number, seconds: number): boolean {
    try {
      this.#request('mark flow', messageKinds.new, flow, [
        [attributes.mark, uint32BigEndian(mark)],
        [attributes.timeout, uint32BigEndian(seconds)],
        [attributes.status, uint32BigEndian(fixedTimeoutStatus)],
      ])
      return true
    } catch (error) {
      // The flow is being removed, or belongs to a conntrack helper.
      if (error instanceof NetlinkError && error.errno === EBUSY) return false
      throw error
    }
  }

  /** The flow as it is now, or undefined if it is gone. */
  current(flow: Flow): Flow | undefined {
    const [response] = this.#request('read flow', messageKinds.get, flow)
    return response && decodeFlow(response.body, [flow.protocol])
  }

  /** Forgets a flow: its next packet is treated as a new connection's. One that is gone is fine. */
  remove(flow: Flow): void {
    this.#request('remove flow', messageKinds.delete, flow)
  }

  #request(what: string, kind: number, flow: Flow, more: Attributes = []): Message[] {
    const isV4 = flow.source.length === 4
    const ip = encodeAttributes([
      [isV4 ? ipAttributes.sourceV4 : ipAttributes.sourceV6, flow.source],
      [isV4 ? ipAttributes.destinationV4 : ipAttributes.destinationV6, flow.destination],
    ])
    const protocol = encodeAttributes([
      [protocolAttributes.number, Uint8Array.of(flow.protocol)],
      [protocolAttributes.sourcePort, uint16BigEndian(flow.sourcePort)],
      [protocolAttributes.destinationPort, uint16BigEndian(flow.destinationPort)],
    ])
    const tuple = encodeAttributes([
      [tupleAttributes.ip | nested, ip],
      [tupleAttributes.protocol | nested, protocol],
    ])
    const body = concatenate(
      Uint8Array.of(isV4 ? 2 : 10, 0, 0, 0),
      encodeAttributes([[attributes.original | nested, tuple], ...more]),
    )
    try {
      return this.#socket.request(what, (conntrackSubsystem << 8) | kind, 0, body)
    } catch (error) {
      if (!(error instanceof NetlinkError) || error.errno !== errnos.ENOENT) throw error
      return []
    }
  }

  close(): void {
    this.#socket.close()
  }
}

/** 0 for another protocol. */
function tcpStateOf(body: Uint8Array): number {
  const tcp = findAttribute(findAttribute(body, attributes.protocolInfo, 4), tcpInfoAttribute)
  return findAttribute(tcp, tcpStateAttribute)?.[0] ?? 0
}

function decodeFlow(body: Uint8Array, protocols: number[]): Flow | undefined {
  const original = decodeTuple(findAttribute(body, attributes.original, 4))
  if (original === undefined || !protocols.includes(original.protocol)) return undefined
  const reply = decodeTuple(findAttribute(body, attributes.reply, 4))
  if (reply === undefined) return undefined
  const mark = findAttribute(body, attributes.mark, 4)
  return {
    protocol: original.protocol,
    source: original.source,
    sourcePort: original.sourcePort,
    destination: original.destination,
    destinationPort: original.destinationPort,
    replySource: reply.source,
    replySourcePort: reply.sourcePort,
    replyDestination: reply.destination,
    replyDestinationPort: reply.destinationPort,
    isAnswered: ((findAttribute(body, attributes.status, 4)?.[3] ?? seenReplyBit) & seenReplyBit) !== 0,
    mark: mark === undefined ? 0 : readUint32BigEndian(mark),
  }
}

function decodeTuple(tuple: Uint8Array | undefined) {
  const ip = findAttribute(tuple, tupleAttributes.ip)
  const protocol = findAttribute(tuple, tupleAttributes.protocol)
  const source = findAttribute(ip, ipAttributes.sourceV4) ?? findAttribute(ip, ipAttributes.sourceV6)
  const destination = findAttribute(ip, ipAttributes.destinationV4) ?? findAttribute(ip, ipAttributes.destinationV6)
  const number = findAttribute(protocol, protocolAttributes.number)
  if (source === undefined || destination === undefined || number === undefined) return undefined
  const port = (attribute: number) => {
    const value = findAttribute(protocol, attribute)
    return value === undefined ? 0 : (value[0]! << 8) | value[1]!
  }
  return {
    protocol: number[0]!,
    source,
    sourcePort: port(protocolAttributes.sourcePort),
    destination,
    destinationPort: port(protocolAttributes.destinationPort),
  }
}
