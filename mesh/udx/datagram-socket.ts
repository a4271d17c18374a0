import { isIP } from 'node:net'
import { backlogMs, tuneSocket } from './socket-options.ts'
import { type Target, targetOf, UdpSender } from './udp-sender.ts'

/** What a UDXSocket needs of UDP, with the traps of Bun.udpSocket (1.5.0) closed. */
interface DatagramHandler {
  datagram(bytes: Buffer, port: number, host: string, family: 4 | 6): void
}

type BunSocket = Bun.udp.Socket<'buffer'>

const defaultTtl = 64
/** Datagrams that wait while the kernel's buffer is full; more are dropped, as the network does. */
const maxWaiting = 512
/** What the kernel takes in one call. */
const [maxDatagramsACall, maxBytesACall] = [60, 65_507]

interface Waiting {
  bytes: Uint8Array
  port: number
  host: string
  ttl: number
}

/** The socket whose handler is running. dht-rpc knows only the IPv4 socket, also for datagrams from its IPv6 twin. */
let receiving: DatagramSocket | undefined

/** Inside the handler of a datagram: how far its socket's reader is behind. */
export const receiveBacklogMs = (): number => (receiving === undefined ? 0 : backlogMs(receiving.fd))

export class DatagramSocket {
  readonly family: 4 | 6
  readonly host: string
  readonly #socket: BunSocket
  readonly #waiting: Waiting[] = []
  #sender: UdpSender | undefined
  /** Where several were sent last. */
  #target: { port: number; host: string; at: Target } | undefined
  #ttl = defaultTtl
  #isClosed = false

  /** Throws when the address is in use or not ours. */
  constructor(
    port: number,
    host: string,
    flags: { ipv6Only: boolean; reuseAddress: boolean },
    handler: DatagramHandler,
  ) {
    this.host = host
    this.family = isIP(host) === 6 ? 6 : 4
    const opening = Bun.udpSocket({
      hostname: host,
      port,
      binaryType: 'buffer',
      // Undocumented: libuv's numbers.
      flags: (flags.ipv6Only ? 8 : 0) | (flags.reuseAddress ? 16 : 0),
      socket: {
        data: (_socket: BunSocket, bytes: Buffer, fromPort: number, fromHost: string) => {
          receiving = this
          try {
            this.#receive(handler, bytes, fromPort, fromHost)
          } catch (error) {
            // Bun hands what is thrown here to `error` below, where a bug of ours would vanish.
            process.nextTick(() => {
              throw error
            })
          }
          receiving = undefined
        },
        drain: () => this.#drain(),
        // Without a handler an ICMP error is an uncaught exception.
        error: () => {},
      },
    } as unknown as Parameters<typeof Bun.udpSocket>[0])
    // The bind itself is synchronous, only its wrapper is a promise: udx-native's API needs the port at once.
    const opened = Bun.peek(opening) as unknown
    if (opened === opening) throw new Error('Bun.udpSocket no longer binds synchronously: this Bun is not supported')
    this.#socket = opened as BunSocket
    tuneSocket(this.fd, this.family)
  }

  get port(): number {
    return this.#socket.port
  }

  /** Never throws and never waits: UDP may lose what it cannot send. `ttl` 0 is the socket's own. */
  send(bytes: Uint8Array, port: number, host: string, ttl: number): void {
    if (this.#isClosed) return
    if (this.#waiting.length === 0 && this.#trySend(bytes, port, host, ttl)) return
    if (this.#waiting.length < maxWaiting) this.#waiting.push({ bytes, port, host, ttl })
  }

  /**
   * The same for several to one place. Those of one size go in one call, and through the kernel as one packet, which the
   * network device cuts: most of what a datagram costs is the way there.
   */
  sendAll(datagrams: readonly Uint8Array[], port: number, host: string): void {
    for (let index = 0; index < datagrams.length;) {
      const count = this.#sendAlike(datagrams, index, port, host)
      if (count === 0) this.send(datagrams[index]!, port, host, 0)
      index += Math.max(1, count)
    }
  }

  setTtl(ttl: number): void {
    this.#ttl = ttl
    this.#socket.setTTL(ttl)
  }

  addMembership(group: string, interfaceAddress?: string): boolean {
    return this.#socket.addMembership(group, interfaceAddress)
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#waiting.length = 0
    this.#socket.close()
  }

  get fd(): number {
    return (this.#socket as unknown as { fd: number }).fd
  }

  #receive(handler: DatagramHandler, bytes: Buffer, port: number, host: string): void {
    if (this.#isClosed) return
    // A dual-stack socket shows IPv4 as mapped addresses.
    if (this.family === 4) handler.datagram(bytes, port, host, 4)
    else if (host.startsWith('::ffff:') && host.includes('.')) handler.datagram(bytes, port, host.slice(7), 4)
    else handler.datagram(bytes, port, host, 6)
  }

  /** Sends those from `start` on that are as long as the first, and one shorter; how many, 0 where there is nothing to gain. */
  #sendAlike(datagrams: readonly Uint8Array[], start: number, port: number, host: string): number {
    const size = datagrams[start]!.length
    // A lone one that is longer asks whether the path takes it, and may take none of the others with it.
    if (datagrams[start + 1]?.length !== size) return 0
    if (this.#isClosed || this.#waiting.length > 0 || isIP(host) > this.family) return 0
    this.#sender ??= new UdpSender(this.fd)
    const { buffer } = this.#sender
    let [end, bytes] = [start, 0]
    for (let next = datagrams[end]; next !== undefined; next = datagrams[end]) {
      if (next.length > size || bytes + next.length > maxBytesACall || end - start === maxDatagramsACall) break
      buffer.set(next, bytes)
      bytes += next.length
      end++
      if (next.length < size) break
    }
    if (this.#target?.port !== port || this.#target.host !== host)
      this.#target = { port, host, at: targetOf(host, port, this.family === 6) }
    // Full, or a device that cannot: each by itself, as ever.
    if (this.#sender.send(0, bytes, size, this.#target.at) < 0)
      for (const datagram of datagrams.slice(start, end)) this.send(datagram, port, host, 0)
    return end - start
  }

  /** False when the kernel's buffer is full. */
  #trySend(bytes: Uint8Array, port: number, host: string, ttl: number): boolean {
    const hasOwnTtl = ttl !== 0 && ttl !== this.#ttl
    try {
      if (hasOwnTtl) this.#socket.setTTL(ttl)
      return this.#socket.send(bytes, port, host)
    } catch (error) {
      // Unreachable, refused, too big, no such address: lost, as on the wire.
      return (error as NodeJS.ErrnoException).code !== 'EAGAIN'
    } finally {
      if (hasOwnTtl) this.#socket.setTTL(this.#ttl)
    }
  }

  #drain(): void {
    let sent = 0
    for (const { bytes, port, host, ttl } of this.#waiting) {
      if (!this.#trySend(bytes, port, host, ttl)) break
      sent++
    }
    this.#waiting.splice(0, sent)
  }
}
