import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { BlockList } from 'node:net'
import type { NetworkInterfaceInfo } from 'node:os'
import { decode, encode, type Packet } from 'dns-packet'
import { Responder } from './responder.ts'

export const mdnsPort = 5353
export const groups = { IPv4: '224.0.0.251', IPv6: 'ff02::fb' }
const maxPacketBytes = 9000
/** Further packets are dropped, so that a flood leaves CPU time for the node. */
const maxPacketsPerSecond = 1000
const maxStartDelayMs = 250

// A datagram that cannot be sent is like a lost one: clients repeat their queries.
const ignore = () => {}

/** The responder of one network device, with a socket for each address family. */
export class MdnsLink {
  readonly responder = new Responder()
  readonly #sockets = new Map<Socket, string>()
  readonly #networks = new BlockList()
  #timer: ReturnType<typeof setTimeout> | undefined
  #received = { second: 0, count: 0 }

  static async open(device: string, addresses: readonly NetworkInterfaceInfo[]): Promise<MdnsLink> {
    const link = new MdnsLink()
    try {
      for (const { family, address, cidr } of addresses) {
        if (family === 'IPv4') link.#networks.addSubnet(address, Number(cidr?.split('/')[1] ?? 32))
        if (![...link.#sockets.values()].includes(groups[family])) await link.#listen(family, device, address)
      }
      return link
    } catch (error) {
      link.close()
      const { code } = error as NodeJS.ErrnoException
      throw new Error(
        `cannot use UDP port ${mdnsPort} on ${device} (${code}): if Avahi runs, set disallow-other-stacks=no`,
      )
    }
  }

  set(names: ReadonlyMap<string, readonly string[]>): void {
    this.#multicast(this.responder.set(names, performance.now() + Math.random() * maxStartDelayMs))
    this.#tick()
  }

  close(): void {
    clearTimeout(this.#timer)
    // `send` is asynchronous, and the goodbyes must leave first.
    for (const socket of this.#sockets.keys()) setImmediate(() => socket.close())
    this.#sockets.clear()
  }

  /** A socket that is bound to the group gets no unicast packets, so it takes none from Avahi and answers nobody beyond the link. */
  async #listen(family: keyof typeof groups, device: string, address: string): Promise<void> {
    const [group, isIpv4] = [groups[family], family === 'IPv4']
    const socket = createSocket({ type: isIpv4 ? 'udp4' : 'udp6', reuseAddr: true })
    this.#sockets.set(socket, group)
    const listening = once(socket.on('error', ignore), 'listening')
    socket.bind(mdnsPort, isIpv4 ? group : `${group}%${device}`)
    await listening
    const via = isIpv4 ? address : `::%${device}`
    socket.addMembership(group, via)
    socket.setMulticastInterface(via)
    socket.setMulticastTTL(255)
    socket.setTTL(255)
    socket.on('message', (datagram, from) => {
      // An IPv4 socket also gets the group's packets of other devices.
      if (this.#sockets.has(socket) && (!isIpv4 || this.#networks.check(from.address)))
        this.#receive(socket, datagram, from)
    })
  }

  #receive(socket: Socket, datagram: Buffer, { address, port }: RemoteInfo): void {
    const second = Math.floor(performance.now() / 1000)
    if (second !== this.#received.second) this.#received = { second, count: 0 }
    if (++this.#received.count > maxPacketsPerSecond || datagram.length > maxPacketBytes) return
    try {
      const packet = decode(datagram)
      if (packet.opcode !== 'QUERY' || packet.rcode !== 'NOERROR') return
      if (port === mdnsPort) this.responder.receive(packet, address, performance.now())
      const answer = port === mdnsPort ? undefined : this.responder.answerLegacy(packet)
      if (answer) socket.send(encode(answer), port, address, ignore)
    } catch {
      // Any device can send a malformed packet, or one from port 0.
      return
    }
    this.#tick()
  }

  #tick(): void {
    clearTimeout(this.#timer)
    this.#multicast(this.responder.tick(performance.now()))
    const delayMs = this.responder.dueMs - performance.now()
    if (Number.isFinite(delayMs)) this.#timer = setTimeout(() => this.#tick(), Math.max(1, Math.ceil(delayMs)))
  }

  #multicast(packets: Packet[]): void {
    for (const packet of packets)
      for (const [socket, group] of this.#sockets) socket.send(encode(packet), mdnsPort, group, ignore)
  }
}
