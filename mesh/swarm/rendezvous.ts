import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import { Server as BlindRelay } from 'blind-relay'
import HyperDHT, { type Address, type Socket } from 'hyperdht'
import type { IsOverlayAddress } from '../link/underlay-addresses.ts'
import type { Logger } from '../logger/logger.ts'
import { Ipv6Aliases, isAlias } from '../udx/ipv6-aliases.ts'
import type { UDXSocket } from '../udx/socket.ts'
import { UDX } from '../udx/udx.ts'
import { Announcer } from './dht/announcer.ts'
import { DhtNode } from './dht-node.ts'
import { serverSocketOf } from './internals/dht-rpc.ts'
import { type Offer, RendezvousPlugin } from './rendezvous-plugin.ts'

/** How a rendezvous serves nodes that have only IPv6. */
export interface Ipv6Service {
  /** To bind to; `::` for all. */
  host: string
  /** The address at which others reach this host now. */
  address(): string | undefined
}

interface RendezvousOptions {
  /** IPv4 address to bind to; 0.0.0.0 for all. */
  host: string
  /** IPv4 address at which others reach this host. Without one, the alias of its IPv6 address. */
  address: string
  ipv6?: Ipv6Service
  /** Of another DHT node in this process. */
  aliases?: Ipv6Aliases
  /** UDP ports, one DHT node each: peers behind NAT learn from at least three what they look like from outside. */
  ports: number[]
  /** Other nodes of the same DHT. */
  bootstrap: Address[]
  /** Whose traffic is relayed; everybody's when left out. */
  isAllowed?(publicKey: Buffer): boolean
  /** Hosts that nothing is sent to and nothing taken from. */
  isInside?: IsOverlayAddress
  log: Logger
}

/** What a rendezvous takes on at once; who comes above that is refused. */
const maxRelayClients = 1024
export const maxRelayClientsPerKey = 64
/** A client that has vanished does not acknowledge the keepalive, which frees its connection and its relayed stream. */
const clientKeepAliveMs = 5 * 60_000
/** A key with this many connections may have left them behind in a power cut, and will soon need their places. */
const probeFromClients = 8
const probeEveryMs = 60_000

/**
 * What peers behind NAT need of a public host: nodes of a DHT, in which they find each other, and a blind relay for those
 * whose NATs cannot be punched. It is no member, and of what it relays it sees ciphertext only.
 */
export class Rendezvous {
  readonly #options: RendezvousOptions
  readonly #aliases: Ipv6Aliases
  readonly #nodes: DhtNode[] = []
  readonly #keyPair = HyperDHT.keyPair()
  readonly #clients = new Map<string, { streams: Set<NoiseSecretStream>; probedAtMs: number }>()
  #clientCount = 0
  #relay: BlindRelay | undefined

  private constructor(options: RendezvousOptions) {
    this.#options = options
    this.#aliases = options.aliases ?? new Ipv6Aliases()
    if (isAlias(options.address)) this.#aliases.pin(options.address, options.ipv6!.address()!)
  }

  /** Rejects with one sentence, such as of a port that is taken. */
  static async open(options: RendezvousOptions): Promise<Rendezvous> {
    const rendezvous = new Rendezvous(options)
    // Each DHT node also binds a port of the kernel's choice, which could be that of a later node.
    const udx = new UDX()
    const reserved = new Map(options.ports.map((port) => [port, udx.createSocket()]))
    try {
      for (const [port, socket] of reserved) bind(socket, options.host, port)
      for (const [port, socket] of reserved) {
        await socket.close()
        await rendezvous.#openNode(port)
      }
      rendezvous.#introduceNodes()
      await rendezvous.#openRelay()
    } catch (error) {
      for (const socket of reserved.values()) await socket.close()
      await rendezvous.close()
      throw error
    }
    return rendezvous
  }

  /** What the nodes' plugin answers, also for a DHT node of the same host that is not ours. */
  get offered(): Offer {
    const { ports, address, ipv6 } = this.#options
    return {
      publicKey: this.#keyPair.publicKey,
      port: ports[0]!,
      hosts: () => ({ inDht: address, ipv6: ipv6?.address() }),
    }
  }

  /** Where the relay is reached. */
  get socket(): Socket {
    return serverSocketOf(this.#nodes[0]!)
  }

  /** Pairs of peers whose traffic goes by this relay just now, and who is connected to it. */
  status(): { relayedPairs: number; clients: number } {
    return { relayedPairs: this.#relay?.stats.pairings.active ?? 0, clients: this.#clientCount }
  }

  /** Connects to a peer of this DHT. A peer behind NAT is reached too, because this host is public. */
  dial(peer: Buffer, keyPair: NoiseKeyPair): NoiseSecretStream {
    return this.#nodes[0]!.connect(peer, { keyPair, relayThrough: null, localConnection: false })
  }

  async close(): Promise<void> {
    // What was announced ends by itself; taking it back would wait for nodes that may be gone.
    await Promise.all(this.#nodes.splice(0).map((node) => node.destroy({ force: true })))
  }

  async #openNode(port: number): Promise<void> {
    const { host, address, bootstrap, isInside, ipv6 } = this.#options
    const udx = new UDX({ isBlocked: isInside, aliases: this.#aliases })
    const node = DhtNode.bootstrapper(port, address, { host, bootstrap, udx })
    node.log = this.#options.log
    try {
      await node.bind()
    } catch (error) {
      // dht-rpc cannot destroy a node that failed to bind: that rejects with the same error.
      await node.destroy({ force: true }).catch(() => {})
      throw bindError(error, host, port)
    }
    this.#nodes.push(node)
    try {
      if (ipv6 !== undefined) serverSocketOf(node).bindTwin(port, ipv6.host)
    } catch (error) {
      throw bindError(error, ipv6!.host, port)
    }
    const plugin = new RendezvousPlugin()
    plugin.offered = this.offered
    node.register(RendezvousPlugin.pluginName, plugin)
    await node.fullyBootstrapped()
  }

  /** Each knows the others, also where a router does not let them reach each other by their public address. */
  #introduceNodes(): void {
    const { address, ports } = this.#options
    this.#nodes.forEach((node, index) => {
      const introduce = () => {
        for (const port of ports) if (port !== ports[index]) node.addNode({ host: address, port })
      }
      introduce()
      node.on('remove-node', () => setImmediate(introduce))
    })
  }

  async #openRelay(): Promise<void> {
    const node = this.#nodes[0]!
    this.#relay = new BlindRelay({ createStream: (options) => node.createRawStream({ ...options, framed: true }) })
    const server = node.createServer(
      { firewall: (publicKey) => !this.#admits(publicKey), shareLocalAddress: false },
      (stream) => this.#accept(stream),
    )
    await new Announcer(node, { keyPair: this.#keyPair }).listen(server)
  }

  #admits(publicKey: Buffer): boolean {
    const client = this.#clients.get(publicKey.toString('hex'))
    const count = client?.streams.size ?? 0
    if (client !== undefined && count >= probeFromClients && performance.now() - client.probedAtMs >= probeEveryMs) {
      client.probedAtMs = performance.now()
      for (const stream of client.streams) stream.sendKeepAlive()
    }
    if (this.#clientCount >= maxRelayClients || count >= maxRelayClientsPerKey) return false
    return this.#options.isAllowed?.(publicKey) ?? true
  }

  #accept(stream: NoiseSecretStream): void {
    const key = stream.remotePublicKey.toString('hex')
    this.#clientCount++
    const client = this.#clients.get(key) ?? { streams: new Set(), probedAtMs: performance.now() }
    this.#clients.set(key, client)
    client.streams.add(stream)
    stream.setKeepAlive(clientKeepAliveMs)
    stream.on('close', () => {
      this.#clientCount--
      client.streams.delete(stream)
      if (client.streams.size === 0) this.#clients.delete(key)
    })
    stream.on('error', (error) => this.#options.log.debug('a relay client left', { error: error.message }))
    const session = this.#relay!.accept(stream, { id: stream.remotePublicKey })
    session.on('error', (error: Error) => this.#options.log.debug('relaying ended', { error: error.message }))
    session.on('pair', () => this.#options.log.debug('relaying between two peers', this.status()))
  }
}

/** One sentence about a UDP port that could not be had. */
export function bindError(error: unknown, host: string, port: number): Error {
  const { code, message } = error as NodeJS.ErrnoException
  if (code === 'EADDRINUSE') {
    return new Error(`UDP port ${port} of ${host} is in use: choose another port, or stop the program that uses it`)
  }
  if (code === 'EADDRNOTAVAIL') return new Error(`${host} is not an address of this machine`)
  if (code === 'EACCES') return new Error(`UDP port ${port} of ${host} is privileged: choose a port above 1023`)
  return new Error(`UDP port ${port} of ${host} cannot be used: ${message}`)
}

function bind(socket: UDXSocket, host: string, port: number): void {
  try {
    socket.bind(port, host)
  } catch (error) {
    throw bindError(error, host, port)
  }
}
