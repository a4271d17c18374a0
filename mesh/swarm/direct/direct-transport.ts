import { isIP } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import { NothingToDial } from '../../link/dial/dialler.ts'
import { type Dial, firstToOpen } from '../../link/first-to-open.ts'
import type { PeerAddresses, PeerKey } from '../../link/links.ts'
import { isOnLocalNetwork } from '../../link/local-address.ts'
import type { Connection, LinkTransport, LinkTransportOwner } from '../../link/transport.ts'
import type { IsOverlayAddress } from '../../link/underlay-addresses.ts'
import type { Logger } from '../../logger/logger.ts'
import { acceptGuest, connectionOf } from '../connection.ts'
import { DiscoveryCache } from '../discovery-cache.ts'
import { type Endpoint, formatEndpoint, hostOf, isGlobalIpv6, resolveEndpoints, resolveIpv6 } from '../endpoint.ts'
import { bindError } from '../rendezvous.ts'
import { hasRoute } from '../route-source.ts'
import type { SharedIpv6, SwarmOptions } from '../swarm-options.ts'
import type { CandidateExchange } from './candidate-exchange.ts'
import { DirectSocket } from './direct-socket.ts'

const dialTimeoutMs = 10_000
const maxCandidates = 8
/** A neighbour is reached by IPv4 if possible, because features such as fencing know it by that address. */
const ipv4HeadStartMs = 1000

export interface DirectOptions extends Pick<SwarmOptions, 'guests' | 'cache'> {
  keyPair: NoiseKeyPair
  /** By default any free port of all addresses. */
  ipv6?: Endpoint
  /** The socket for mapped ports. If its port is taken, any free one is used. */
  ipv4?: Endpoint
  /** The addresses of this host. Those of IPv6 are offered as candidates. */
  hostAddresses(): readonly string[]
  isInside?: IsOverlayAddress
  log: Logger
}

/**
 * Connections to a peer's IPv6 addresses and to its mapped port, where no NAT has to be traversed. The candidates come from
 * the peer's announced addresses and from each handshake through the DHT. After such a handshake both ends dial, which
 * opens stateful firewalls on both sides, and lets a node with a mapped port reach a peer that has none.
 */
export class DirectTransport implements LinkTransport, CandidateExchange {
  readonly name = 'direct UDP'
  /** The outside endpoint that the router forwards to `ipv4Port`. */
  mapped: Endpoint | undefined
  readonly #options: DirectOptions
  readonly #closing = new AbortController()
  readonly #watchers = new Set<() => void>()
  /** Has the candidates of each peer's last handshake. They are newer than its announced ones if there is no quorum. */
  readonly #cache: DiscoveryCache
  /** The peers that are being dialled because of a handshake. */
  readonly #dialling = new Map<PeerKey, AbortController>()
  #ipv4: DirectSocket | undefined
  #ipv6: DirectSocket | undefined
  #owner: LinkTransportOwner | undefined

  constructor(options: DirectOptions) {
    this.#options = options
    this.#cache = options.cache ?? new DiscoveryCache()
  }

  /** 0 before `start`. */
  get ipv4Port(): number {
    return this.#ipv4?.port ?? 0
  }

  /** 0 if this host has no IPv6. */
  get ipv6Port(): number {
    return this.#ipv6?.port ?? 0
  }

  /** Rejects if the IPv6 port is taken. */
  async start(owner: LinkTransportOwner): Promise<void> {
    const { ipv6 = { host: '::', port: 0 }, ipv4 = { host: '0.0.0.0', port: 0 }, log } = this.#options
    this.#owner = owner
    try {
      this.#ipv6 = this.#bind(ipv6)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') throw bindError(error, ipv6.host, ipv6.port)
      log.debug('no links over IPv6', { reason: (error as Error).message })
    }
    try {
      this.#ipv4 = this.#bind(ipv4)
    } catch {
      this.#ipv4 = this.#bind({ host: '0.0.0.0', port: 0 })
    }
  }

  /** A new mapping is worth new dials, whose handshakes tell the peers about it. */
  setMapped(endpoint: Endpoint | undefined): void {
    if (Bun.deepEquals(endpoint, this.mapped)) return
    this.mapped = endpoint
    for (const changed of this.#watchers) changed()
    if (endpoint === undefined) return
    this.#owner?.mayFindPeers?.()
    this.#owner?.externalAddressChanged?.()
  }

  /** Calls when `mapped` has changed, until the returned function is called. */
  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  /** For the DHT node on the same port of IPv4. */
  get sharedIpv6(): SharedIpv6 | undefined {
    const { ipv6, hostAddresses } = this.#options
    if (ipv6 === undefined) return undefined
    return {
      host: ipv6.host,
      address: () => hostAddresses().find(isGlobalIpv6),
      share: (receive) => {
        if (this.#ipv6 !== undefined) this.#ipv6.receiveOther = receive
        return { send: (datagram, port, host) => this.#ipv6?.send(datagram, port, host), close() {} }
      },
    }
  }

  ownCandidates(): Endpoint[] {
    const port = this.ipv6Port
    const hosts = port === 0 ? [] : this.#options.hostAddresses().filter((host) => isIP(host) === 6)
    // A handshake has room for only a few.
    hosts.sort((one, other) => Number(isGlobalIpv6(other)) - Number(isGlobalIpv6(one)))
    return [...(this.mapped ? [this.mapped] : []), ...hosts.map((host) => ({ host, port }))]
  }

  candidatesReceived(publicKey: Buffer, candidates: Endpoint[], isInitiator: boolean): void {
    const peer = publicKey.toString('hex')
    if (!isInitiator && this.#options.guests?.isAllowed(publicKey)) {
      // A guest must be the initiator of its connection.
      for (const candidate of candidates) if (isIP(candidate.host) === 6) this.#ipv6?.openFirewall(candidate)
    } else if (isInitiator || this.#owner?.isAllowed(peer)) {
      this.#cache.set('candidates', peer, candidates)
      void this.#dialReceived(peer, candidates.map(formatEndpoint))
    }
  }

  setPeers(peers: ReadonlyMap<PeerKey, PeerAddresses>): void {
    this.#cache.keepPeers(peers)
  }

  dial(peer: PeerKey, { udp, mapped }: PeerAddresses, signal: AbortSignal): Promise<Connection> | undefined {
    const received = this.#cache.get('candidates', peer).map(formatEndpoint)
    const ipv6 = this.#ipv6 === undefined ? [] : udp.filter((endpoint) => isIP(hostOf(endpoint)) === 6)
    const names = this.#ipv6 === undefined ? [] : udp.filter((endpoint) => isIP(hostOf(endpoint)) === 0)
    const endpoints = [...received, ...(mapped === undefined ? [] : [mapped]), ...ipv6]
    return endpoints.length + names.length === 0 ? undefined : this.#dial(peer, endpoints, names, signal)
  }

  networkChanged(): void {}

  async close(): Promise<void> {
    this.#closing.abort()
    await Promise.all([this.#ipv4?.close(), this.#ipv6?.close()])
  }

  #bind(endpoint: Endpoint): DirectSocket {
    const { keyPair, isInside, guests } = this.#options
    return new DirectSocket(endpoint, {
      keyPair,
      isInside,
      isAllowed: (key) => guests?.isAllowed(key) || this.#owner!.isAllowed(key.toString('hex')),
      isWanted: (peer, host) => this.#isWanted(peer, host),
      accept: async (stream) => {
        const connection = await this.#connectionOf(stream)
        if (connection !== undefined && !acceptGuest(guests, connection)) this.#owner!.accept(connection)
      },
    })
  }

  /**
   * Gives a neighbour's IPv4 address a head start over IPv6 and over the router's mapped port. The responder waits, because
   * a retransmitted request arrives as soon as a restarted node listens.
   */
  async #isWanted(peer: PeerKey, from: string): Promise<boolean> {
    const isNeighbour = isOnLocalNetwork(from) || from === this.mapped?.host
    if (!isNeighbour || !this.#options.hostAddresses().some((host) => isIP(host) === 4)) return true
    await sleep(ipv4HeadStartMs)
    const status = this.#owner!.relayLinks?.statusOf(peer)
    return !(status?.way === 'udp' && status.isLocal && !status.isIdle && isIP(status.host ?? '') === 4)
  }

  #connectionOf(stream: NoiseSecretStream): Promise<Connection | undefined> {
    return connectionOf(stream, { isRelayed: () => false }, (moved) => this.#owner!.pathChanged(moved))
  }

  async #dialReceived(peer: PeerKey, endpoints: string[]): Promise<void> {
    const superseded = new AbortController()
    this.#dialling.get(peer)?.abort()
    this.#dialling.set(peer, superseded)
    // The dial through the DHT continues, and reports why the peer is not reached.
    const connection = await this.#dial(peer, endpoints, [], superseded.signal).catch(() => undefined)
    if (this.#dialling.get(peer) === superseded) this.#dialling.delete(peer)
    if (connection !== undefined) this.#owner!.accept(connection)
  }

  /** A name counts only with its IPv6 addresses, because the DHT's socket listens at its IPv4 address. */
  async #dial(peer: PeerKey, endpoints: string[], names: string[], outer: AbortSignal): Promise<Connection> {
    const late = AbortSignal.timeout(dialTimeoutMs)
    const signal = AbortSignal.any([outer, late, this.#closing.signal])
    const resolved = [...(await resolveEndpoints(endpoints)), ...(await resolveIpv6([...endpoints, ...names]))]
    const dials: Dial<Connection>[] = []
    for (const to of resolved.slice(0, maxCandidates))
      if (hasRoute(to.host)) dials.push((given) => this.#dialAt(peer, to, given))
    try {
      return await firstToOpen({ dials, streamOf: ({ stream }) => stream, none: '', signal })
    } catch (error) {
      if (dials.length === 0) throw new NothingToDial()
      throw late.aborted ? new Error(`no response at ${resolved.map(formatEndpoint).join(', ')}`) : error
    }
  }

  async #dialAt(peer: PeerKey, to: Endpoint, signal: AbortSignal): Promise<Connection> {
    const socket = isIP(to.host) === 6 ? this.#ipv6 : this.#ipv4
    if (socket === undefined) throw new Error('this host has no IPv6')
    const connection = await this.#connectionOf(await socket.dial(peer, to, signal))
    if (connection === undefined) throw new Error('the connection closed during the handshake')
    return connection
  }
}
