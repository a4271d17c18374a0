import { EventEmitter } from 'node:events'
import { isIP } from 'node:net'
import { Counters } from './counters.ts'
import { DatagramSocket } from './datagram-socket.ts'
import { type Ipv6Aliases, isAlias } from './ipv6-aliases.ts'

export interface UDXSocketOptions {
  ipv6Only?: boolean
  reuseAddress?: boolean
}

/** The UDX that a socket belongs to. */
export interface SocketOwner {
  readonly counters: Counters
  readonly aliases?: Ipv6Aliases
  /** Nothing is sent to that host, and nothing taken from it. */
  isBlocked(host: string): boolean
  /** Hands a datagram to the stream it is for; false when it is nobody's. */
  dispatch(socket: UDXSocket, datagram: Uint8Array, port: number, host: string, family: 4 | 6): boolean
}

/** The IPv6 socket through which an IPv4 socket reaches aliased hosts. */
export type Ipv6Twin = Pick<DatagramSocket, 'send' | 'close'>

export interface SocketAddress {
  host: string
  family: 4 | 6
  port: number
}

/**
 * A UDP socket that streams share (udx-native's UDXSocket). Emits `listening`, `message` (bytes, address) for what is no
 * packet of a stream, `busy` and `idle` as the first stream comes and the last one goes, `close`.
 */
export class UDXSocket extends EventEmitter {
  readonly udx: SocketOwner
  readonly streams = new Set<object>()
  readonly counters = new Counters()
  userData: unknown = null
  /** By default it is opened on any free port when it is first needed. */
  twin: Ipv6Twin | undefined
  readonly #options: UDXSocketOptions
  #socket: DatagramSocket | undefined
  #closing: Promise<void> | undefined
  #isClosed = false

  constructor(udx: SocketOwner, options: UDXSocketOptions = {}) {
    super()
    this.udx = udx
    this.#options = options
  }

  get bound(): boolean {
    return this.#socket !== undefined
  }

  /** -1 unless the socket is open. */
  get fd(): number {
    return this.#socket === undefined || this.#isClosed ? -1 : this.#socket.fd
  }

  get closing(): boolean {
    return this.#closing !== undefined
  }

  get idle(): boolean {
    return this.streams.size === 0
  }

  get busy(): boolean {
    return this.streams.size > 0
  }

  get bytesTransmitted(): number {
    return this.counters.bytesTransmitted
  }

  get packetsTransmitted(): number {
    return this.counters.packetsTransmitted
  }

  get bytesReceived(): number {
    return this.counters.bytesReceived
  }

  get packetsReceived(): number {
    return this.counters.packetsReceived
  }

  address(): SocketAddress | null {
    if (this.#socket === undefined) return null
    return { host: this.#socket.host, family: this.#socket.family, port: this.#socket.port }
  }

  toJSON() {
    const { bound, closing, idle, busy } = this
    const { ipv6Only = false, reuseAddress = false } = this.#options
    return { bound, closing, streams: this.streams.size, address: this.address(), ipv6Only, reuseAddress, idle, busy }
  }

  /** Without a host: all addresses, of both families where the machine has IPv6. Throws when the port is in use. */
  bind(port?: number, host?: string): void {
    if (this.bound) throw new Error('Already bound')
    if (this.closing) throw new Error('Socket is closed')
    if (host) {
      this.#socket = this.#open(port || 0, checkedHost(host))
    } else {
      try {
        this.#socket = this.#open(port || 0, '::')
      } catch {
        this.#socket = this.#open(port || 0, '0.0.0.0')
      }
    }
    this.emit('listening')
  }

  close(): Promise<void> {
    if (this.#closing === undefined) {
      this.#closing = new Promise((resolve) => this.once('close', () => resolve()))
      this.#closeWhenIdle()
    }
    return this.#closing
  }

  async send(buffer: Uint8Array, port: number, host?: string, ttl?: number): Promise<boolean> {
    if (this.closing) return false
    this.trySend(buffer, port, host, ttl)
    return true
  }

  trySend(buffer: Uint8Array, port: number, host?: string, ttl?: number): void {
    if (this.closing) return
    const to = checkedHost(host || '127.0.0.1')
    if (!this.bound) this.bind(0)
    this.transmit(buffer, port, to, ttl || 0)
  }

  /** For streams: the address was checked before, and a closing socket still carries what its streams have to say. */
  transmit(datagram: Uint8Array, port: number, host: string, ttl = 0): void {
    const ipv6 = this.udx.aliases?.ipv6Of(host)
    if (ipv6 === undefined ? this.#isExcluded(host) : this.udx.isBlocked(ipv6)) return
    this.counters.sent(datagram.length)
    this.udx.counters.sent(datagram.length)
    if (ipv6 === undefined) this.#socket?.send(datagram, port, host, ttl)
    else this.#twin()?.send(datagram, port, ipv6, ttl)
  }

  /** The same for several. */
  transmitAll(datagrams: readonly Uint8Array[], port: number, host: string): void {
    if (this.udx.aliases?.ipv6Of(host) !== undefined || this.#isExcluded(host)) {
      for (const datagram of datagrams) this.transmit(datagram, port, host)
      return
    }
    for (const { length } of datagrams) {
      this.counters.sent(length)
      this.udx.counters.sent(length)
    }
    this.#socket?.sendAll(datagrams, port, host)
  }

  /** Takes a datagram that has arrived at this socket's port. */
  receive(bytes: Uint8Array, port: number, host: string, family: 4 | 6): void {
    if (!this.#isExcluded(host)) this.#deliver(bytes, port, host, family)
  }

  /** Takes a datagram that has arrived at the twin. */
  receiveFromIpv6(bytes: Uint8Array, port: number, ipv6: string): void {
    if (!this.#isClosed && !this.udx.isBlocked(ipv6)) this.#deliver(bytes, port, this.udx.aliases!.hostFor(ipv6), 4)
  }

  /** Throws when the address is in use or not ours. */
  bindTwin(port: number, host: string): void {
    const flags = { ipv6Only: true, reuseAddress: false }
    this.twin = new DatagramSocket(port, host, flags, {
      datagram: (bytes, fromPort, from) => this.receiveFromIpv6(bytes, fromPort, from),
    })
  }

  /** False when the stream was here already. */
  addStream(stream: object): boolean {
    if (this.streams.has(stream)) return false
    this.streams.add(stream)
    if (this.streams.size === 1) this.emit('busy')
    return true
  }

  removeStream(stream: object): boolean {
    if (!this.streams.delete(stream)) return false
    const isClosed = this.#closeWhenIdle()
    if (this.idle && !isClosed) this.emit('idle')
    return true
  }

  setTTL(ttl: number): void {
    this.#active().setTtl(ttl)
  }

  addMembership(group: string, interfaceAddress?: string): boolean {
    return this.#active().addMembership(group, interfaceAddress || undefined)
  }

  #open(port: number, host: string): DatagramSocket {
    const { ipv6Only = false, reuseAddress = false } = this.#options
    return new DatagramSocket(
      port,
      host,
      { ipv6Only, reuseAddress },
      { datagram: (...received) => this.receive(...received) },
    )
  }

  /** Aliases never appear on the IPv4 wire. */
  #isExcluded(host: string): boolean {
    return this.udx.isBlocked(host) || (this.udx.aliases !== undefined && isAlias(host))
  }

  #deliver(bytes: Uint8Array, port: number, host: string, family: 4 | 6): void {
    this.counters.received(bytes.length)
    this.udx.counters.received(bytes.length)
    if (this.udx.dispatch(this, bytes, port, host, family)) return
    this.emit('message', bytes, { host, family, port })
  }

  #twin(): Ipv6Twin | undefined {
    try {
      if (this.twin === undefined && !this.#isClosed) this.bindTwin(0, '::')
    } catch {
      // The datagram is lost, as on the wire.
    }
    return this.twin
  }

  #closeWhenIdle(): boolean {
    if (this.#isClosed || this.#closing === undefined || this.busy) return this.#isClosed
    this.#isClosed = true
    // A stream's last packets of this turn still go out.
    setImmediate(() => {
      this.#socket?.close()
      this.twin?.close()
      this.emit('close')
    })
    return true
  }

  #active(): DatagramSocket {
    if (this.#socket === undefined) throw new Error('Socket not active')
    return this.#socket
  }
}

export function checkedHost(host: string): string {
  if (isIP(host) === 0) throw new Error(`${host} is not a valid IP address`)
  return host
}
