import { randomBytes } from 'node:crypto'
import { createSocket, type Socket, type SocketType } from 'node:dgram'
import { isIPv4, isIPv6 } from 'node:net'
import type { Clock } from '../../clock/clock.ts'
import type { PeerAddresses, PeerKey, RemovalNotices } from '../../link/links.ts'
import type { IsOverlayAddress } from '../../link/underlay-addresses.ts'
import type { Logger } from '../../logger/logger.ts'
import { hostInterfaces } from '../../udx/host-interfaces.ts'
import {
  announcementKey,
  decryptAnnouncement,
  decryptNotice,
  encryptAnnouncement,
  encryptNotice,
  nonceBytes,
  type Self,
} from './announcement.ts'
import { Neighbours } from './neighbours.ts'

/** Of the organisation-local scope; sent with a TTL of 1, so it stays on the network. */
export const multicastGroup = '239.255.83.107'
/** A transient group of link-local scope. */
const multicastGroup6 = 'ff12::536b'
export const multicastPort = 49736
/** Quickly at first and after a change of network, then slowly. */
const firstEveryMs = 1000
const firstCount = 5
const everyMs = 20_000
/** A removed node whose announcement gets no notice in response announces itself again. */
const noticePauseMs = 200

interface MulticastOptions {
  /** What members of the cluster and holders of its tokens know. */
  secret: Uint8Array
  /** What this node says of itself; left out by one that only asks, such as a joining node. */
  self?: () => Self
  /** Addresses that are not spoken from, and not heard. */
  isInside?: IsOverlayAddress
  /** Also announces and listens over IPv6. */
  usesIpv6?: boolean
  notices?: RemovalNotices
  clock: Clock
  /** Called when a peer is met, met elsewhere, or forgotten: `peers` has changed. */
  changed(): void
  log: Logger
  /** For tests. */
  port?: number
}

/**
 * Nodes of one cluster on one local network find each other with nothing else: each says its key and ports by multicast,
 * sealed so that others see neither who nor whose it is. Nothing is believed of it: whoever was met is dialled by its key.
 */
export class Multicast {
  readonly #options: MulticastOptions
  readonly #key: Buffer
  readonly #neighbours = new Neighbours()
  readonly #joined = new Set<string>()
  readonly #sockets = new Map<SocketType, Socket>()
  #timer: ReturnType<typeof setTimeout> | undefined
  #quickOnesLeft = 0
  #noticeSentMs = Number.NEGATIVE_INFINITY
  #sending = Promise.resolve()
  /** Whom the owner was told of last. */
  #told = ''

  constructor(options: MulticastOptions) {
    this.#options = options
    this.#key = announcementKey(options.secret)
  }

  /** Never rejects: a host that cannot do multicast does without, which the log says. */
  async start(): Promise<void> {
    await this.#open('udp4')
    if (this.#options.usesIpv6) await this.#open('udp6')
    this.networkChanged()
  }

  async #open(type: SocketType): Promise<void> {
    const socket = createSocket({ type, reuseAddr: true, ipv6Only: type === 'udp6' })
    try {
      await new Promise<void>((resolve, reject) => {
        socket.once('error', reject)
        socket.bind(this.#port, type === 'udp4' ? '0.0.0.0' : '::', resolve)
      })
    } catch (error) {
      this.#options.log.warn('node discovery on the local network is unavailable', { reason: (error as Error).message })
      socket.close()
      return
    }
    socket.removeAllListeners('error')
    socket.on('error', (error) => this.#options.log.debug('multicast failed', { reason: error.message }))
    socket.on('message', (datagram, { address }) => this.#received(datagram, address))
    socket.setMulticastTTL(1)
    this.#sockets.set(type, socket)
  }

  /** Those heard of within the last 90 s, and where. */
  get peers(): ReadonlyMap<PeerKey, PeerAddresses> {
    return this.#neighbours.addresses(this.#options.clock.monotonicMs())
  }

  /** Says and asks again at once, on the interfaces that there are now. */
  networkChanged(): void {
    this.#quickOnesLeft = firstCount
    this.#joined.clear()
    this.#announceAgain()
  }

  /** The groups on which it listens. */
  get groups(): string[] {
    return [...this.#sockets.keys()].map((type) => (type === 'udp4' ? multicastGroup : multicastGroup6))
  }

  /** Makes all neighbours announce themselves now, as a joining node does. They answer other announcements only once. */
  ask(): void {
    this.#announce('query')
  }

  close(): void {
    clearTimeout(this.#timer)
    for (const socket of this.#sockets.values()) socket.close()
    this.#sockets.clear()
  }

  get #port(): number {
    return this.#options.port ?? multicastPort
  }

  #announceAgain(): void {
    clearTimeout(this.#timer)
    if (this.#sockets.size === 0) return
    this.#announce()
    if (this.#names() !== this.#told) this.#changed()
    const delayMs = this.#quickOnesLeft-- > 0 ? firstEveryMs : everyMs
    this.#timer = setTimeout(() => this.#announceAgain(), delayMs * (0.8 + 0.4 * Math.random()))
    this.#timer.unref()
  }

  /** From each address after the other: a datagram leaves by the interface that is set when it is sent, not when `send` is called. */
  #announce(content: Content = 'self'): void {
    const { isInside = () => false } = this.#options
    const sources = lanSources(isInside)
    this.#sending = this.#sending.then(async () => {
      for (const source of sources) await this.#announceFrom(source, content)
    })
  }

  async #announceFrom(source: Source, content: Content): Promise<void> {
    const { type, host, group, device } = source
    const socket = this.#sockets.get(type)
    if (socket === undefined) return
    const nonce = randomBytes(nonceBytes)
    const datagram =
      typeof content === 'string'
        ? encryptAnnouncement(this.#key, nonce, { host, self: content === 'self' ? this.#options.self?.() : undefined })
        : encryptNotice(this.#key, nonce, content.notice)
    try {
      if (!this.#joined.has(host)) this.#join(socket, source)
      socket.setMulticastInterface(device)
      await new Promise<void>((resolve, reject) => {
        socket.send(datagram, this.#port, group, (error) => (error ? reject(error) : resolve()))
      })
    } catch (error) {
      this.#joined.delete(host)
      this.#options.log.debug('no multicast from this address', { host, reason: (error as Error).message })
    }
  }

  #join(socket: Socket, { host, group, device }: Source): void {
    try {
      socket.addMembership(group, device)
    } catch (error) {
      // Joined already, before the network changed.
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
    }
    this.#joined.add(host)
  }

  #received(datagram: Buffer, from: string): void {
    const nowMs = this.#options.clock.monotonicMs()
    if (!this.#neighbours.mayHear(nowMs) || this.#options.isInside?.(from)) return
    const notice = decryptNotice(this.#key, datagram)
    if (notice !== undefined) this.#options.notices?.received(notice)
    const announcement = decryptAnnouncement(this.#key, datagram, from)
    if (announcement === undefined || this.#options.isInside?.(announcement.host)) return
    const { self } = this.#options
    if (self !== undefined && announcement.self?.peer === self().peer) return
    if (announcement.self !== undefined) this.#notifyIfRemoved(announcement.self.peer, announcement.host, nowMs)
    const isNew = this.#neighbours.heard(announcement, nowMs)
    const isAnswerDue = isNew || announcement.self === undefined
    if (self !== undefined && isAnswerDue && this.#neighbours.mayAnswer(nowMs)) this.#announce()
    if (isNew) this.#changed()
  }

  #notifyIfRemoved(peer: PeerKey, host: string, nowMs: number): void {
    const notice = this.#options.notices?.met(peer, host, true)
    if (notice === undefined || nowMs - this.#noticeSentMs < noticePauseMs) return
    this.#noticeSentMs = nowMs
    this.#announce({ notice })
  }

  #names(): string {
    return [...this.peers.keys()].sort().join()
  }

  #changed(): void {
    this.#told = this.#names()
    this.#options.changed()
  }
}

type Content = 'self' | 'query' | { notice: string }

/** An address to announce, and how to send from its interface. */
interface Source {
  type: SocketType
  host: string
  group: string
  device: string
}

/** An interface may have many temporary IPv6 addresses. Linux lists the oldest addresses last. */
const maxIpv6PerInterface = 2

function lanSources(isInside: IsOverlayAddress): Source[] {
  return Object.entries(hostInterfaces()).flatMap(([name, list = []]) => {
    const hosts = list.flatMap(({ internal, address }) =>
      internal || address.startsWith('fe80:') || isInside(address) ? [] : address,
    )
    return [
      ...hosts.filter(isIPv4).map((host): Source => ({ type: 'udp4', host, group: multicastGroup, device: host })),
      ...hosts
        .filter(isIPv6)
        .slice(-maxIpv6PerInterface)
        .map((host): Source => ({ type: 'udp6', host, group: multicastGroup6, device: `::%${name}` })),
    ]
  })
}
