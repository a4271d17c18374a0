import type NoiseSecretStream from '@hyperswarm/secret-stream'
import HyperDHT, {
  type Address,
  type ConnectOptions,
  type CreateHandshake,
  type DhtOptions,
  type FindPeerOptions,
  type FindPeerReply,
  type Query,
  type Reply,
  type Request,
  type RequestOptions,
  type Session,
} from 'hyperdht'
import { type Logger, silentLogger } from '../logger/logger.ts'
import { receiveBacklogMs } from '../udx/datagram-socket.ts'
import { isAlias } from '../udx/ipv6-aliases.ts'
import type { UDXStream } from '../udx/stream.ts'
import type { BootstrapNodes } from './dht/bootstrap-nodes.ts'
import { DeferredSearch, noSearch } from './dht/deferred-search.ts'
import { RequestTimeout } from './dht/request-timeout.ts'
import { HandshakeLimiter } from './handshake-limiter.ts'
import { addSearchStart, checkHost, ignoreOutsideHosts, replaceTimers } from './internals/dht-rpc.ts'
import { commands, fromClient, rawStreamsOf, speedUpRandomPunches } from './internals/hyperdht.ts'

/** A dial passes its rendezvous about ten times, and its requests are repeated after a second. */
const maxBacklogMs = 300
const overloadLogIntervalMs = 600_000
/** Anybody's values, kept for two days: we need none, and 65,536 of them are 190 MB. */
const putCommands = [commands.mutablePut, commands.immutablePut]
/** The link's pings cover a relay's control connection: they use the same sockets, and notice when the relay fails. */
export const relayKeepAliveMs = 3600_000
/** A handshake through a home crosses the dialler's line and the peer's line twice each. */
const handshakeRoundTrips = 4
const handshakeSlackMs = 300

/**
 * A HyperDHT node with bounded handshakes (`HandshakeLimiter`), that knows which of its streams run through a relay. HyperDHT
 * opens a control connection to the relay first, and says nothing of it to those above; but it does so by `connect(key)`
 * without options, and a relayed stream has the same remote address as its control connection.
 */
export class DhtNode extends HyperDHT {
  /** Where a relay stands, which saves the search in the DHT. */
  relayAddress: (publicKey: Buffer) => Address | undefined = () => undefined
  /** The round trip to the nearest rendezvous, if one answers. */
  rendezvousRttMs: () => number | undefined = () => undefined
  /** For the handshakes with peers, if they are to carry candidates. */
  createHandshake: CreateHandshake | undefined
  /** Where a peer's homes were last. */
  homesOf: (publicKey: Buffer) => Address[] = () => []
  /** Takes over when the routing table is empty. `bootstrapNodes` then holds only nodes that are known to answer. */
  bootstrapping: BootstrapNodes | undefined
  log: Logger = silentLogger
  #droppedDials = 0
  #nextOverloadLogMs = 0
  readonly #timeout = new RequestTimeout(this)
  readonly #searches = new WeakMap<Session, DeferredSearch>()
  readonly #limiter = new HandshakeLimiter()
  readonly #relayEnds = new Map<string, number>()

  constructor(options?: DhtOptions) {
    super(options)
    replaceTimers(this)
    speedUpRandomPunches(this)
    ignoreOutsideHosts(this, isAlias)
    addSearchStart(this, () => this.#firstBootstrapNode())
  }

  /** The round trip that a dial should allow for: that to the nearest rendezvous, or more while responses are slow. */
  get expectedRttMs(): number {
    return Math.max(this.rendezvousRttMs() ?? 0, this.#timeout.slowestMs / 2)
  }

  override connect(publicKey: Buffer, options?: ConnectOptions): NoiseSecretStream {
    const { createHandshake } = this
    if (options !== undefined) {
      const relayAddresses = options.relayAddresses?.length ? options.relayAddresses : this.homesOf(publicKey)
      return super.connect(publicKey, { ...options, relayAddresses, createHandshake, relayKeepAlive: relayKeepAliveMs })
    }
    const address = this.relayAddress(publicKey)
    const control = super.connect(publicKey, { relayAddresses: address === undefined ? [] : [address] })
    this.#watchRelay(control)
    return control
  }

  /** A dial that knows a node for its handshake searches twice: first from that node, then from the routing table. */
  override findPeer(key: Buffer, options: FindPeerOptions = {}): Query<FindPeerReply> {
    const { session, nodes } = options
    if (session !== undefined && nodes) {
      this.#searches.set(session, new DeferredSearch(session))
      return noSearch as Query<FindPeerReply>
    }
    const start = () => super.findPeer(key, options)
    const deferred = session && this.#searches.get(session)
    if (deferred === undefined) return start()
    const patienceMs = handshakeSlackMs + handshakeRoundTrips * this.expectedRttMs
    return deferred.search(start, patienceMs) as Query<FindPeerReply>
  }

  override request(
    request: { command: number; target: Buffer },
    to: Address,
    options?: RequestOptions,
  ): Promise<Reply> {
    const reply = super.request(request, to, options)
    const session = options?.session
    if (request.command === commands.peerHandshake && session !== undefined) {
      const settled = () => this.#searches.get(session)?.settled()
      reply.then(settled, settled)
    }
    return reply
  }

  /** Hole punching pings nodes of the routing table, and waits a second for each dead one until it is removed. */
  override ping(address: Address, options?: RequestOptions): Promise<Reply> {
    const reply = super.ping(address, options)
    reply.catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'REQUEST_TIMEOUT') checkHost(this, address.host)
    })
    return reply
  }

  async #firstBootstrapNode(): Promise<Reply['from'] | undefined> {
    if (this.bootstrapNodes.length > 0 || this.toArray({ limit: 1 }).length > 0) return
    const first = await this.bootstrapping?.first()
    return first && { ...first, id: nodeId(first) }
  }

  /** A stream that both ends have ended waits for a last acknowledgement, which a relay that has let go never forwards. */
  override destroy(options?: { force?: boolean }): Promise<void> {
    for (const stream of rawStreamsOf(this)) if (stream.destroying) stream._predestroy()
    return super.destroy(options)
  }

  override onrequest(request: Request): boolean {
    const { command, target, from, value } = request
    if (putCommands.includes(command)) return false
    if (command === commands.peerHandshake && target !== null && this.#isServer(target)) {
      // As lost: who means it asks again.
      if (!this.#limiter.tryAcquire(from.host, performance.now())) return true
    } else if (command === commands.peerHandshake && value?.[1] === fromClient && receiveBacklogMs() > maxBacklogMs) {
      // An overloaded home drops new dials, so that those under way can finish.
      this.#noteDroppedDial()
      return true
    }
    return super.onrequest(request)
  }

  /** dht-rpc would list a known node twice, never hear from the older entry again, and then drop the node from its table. */
  override addNode(address: Address): void {
    const known = this.toArray({ limit: Number.POSITIVE_INFINITY })
    if (!known.some(({ host, port }) => host === address.host && port === address.port)) super.addNode(address)
  }

  /** Whether packets of this stream go by a relay just now. */
  isRelayed(raw: UDXStream): boolean {
    return raw.remoteHost !== null && this.#relayEnds.has(`${raw.remoteHost}:${raw.remotePort}`)
  }

  #noteDroppedDial(): void {
    this.#droppedDials++
    if (performance.now() < this.#nextOverloadLogMs) return
    this.#nextOverloadLogMs = performance.now() + overloadLogIntervalMs
    this.log.warn('this rendezvous is overloaded and delays new connections; give it more CPU if this repeats', {
      droppedSinceStart: this.#droppedDials,
    })
  }

  /** Other handshakes are only passed on. */
  #isServer(target: Buffer): boolean {
    for (const server of this.listening) if (server.target?.equals(target)) return true
    return false
  }

  #watchRelay(control: NoiseSecretStream): void {
    control.once('open', () => {
      const { remoteHost, remotePort } = (control as unknown as { rawStream: UDXStream }).rawStream
      const end = `${remoteHost}:${remotePort}`
      this.#relayEnds.set(end, (this.#relayEnds.get(end) ?? 0) + 1)
      control.once('close', () => {
        const count = this.#relayEnds.get(end)! - 1
        if (count === 0) this.#relayEnds.delete(end)
        else this.#relayEnds.set(end, count)
      })
    })
  }
}

/** dht-rpc's id of a node: the hash of its address and its port in little-endian order. */
function nodeId({ host, port }: Address): Buffer {
  return HyperDHT.hash(Buffer.of(...host.split('.').map(Number), port & 0xff, port >> 8))
}
