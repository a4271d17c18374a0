import { randomBytes } from 'node:crypto'
import type { Clock } from '../clock/clock.ts'
import { Throttle } from '../concurrency/throttle.ts'
import type { Logger } from '../logger/logger.ts'
import type { DatagramPath } from './datagram-path.ts'
import { closeQuietly } from './first-to-open.ts'
import type { LinkPlan, LinkStatus, Links, PeerAddresses, PeerKey, Protocol, RemovalNotices } from './links.ts'
import { peersOnly, type Role } from './links.ts'
import { type IsLocalAddress, isOnLocalNetwork } from './local-address.ts'
import { OpenConnection } from './open-connection.ts'
import { Peer } from './peer.ts'
import type { Connection, LinkTransport } from './transport.ts'
import { type IsOverlayAddress, underlayOnly } from './underlay-addresses.ts'

/** A session that no way was found for in this time is given up. */
const defaultGiveUpMs = 60_000
/** Unknown keys that are named, once each; those that come later are not. */
const maxNamedStrangers = 1000
const noticeTimeoutMs = 5000

interface LinksOptions {
  /** The public key of the transports' key pair, in hex. */
  self: PeerKey
  /** All of them are used at once; the links start and close them. */
  transports: readonly LinkTransport[]
  clock: Clock
  /** In [0, 1). */
  random: () => number
  log: Logger
  giveUpMs?: number
  /** Addresses that no peer is dialled at. */
  isInside?: IsOverlayAddress
  /** Decides `LinkStatus.isLocal`. By default the host's interfaces do. */
  isLocalAddress?: IsLocalAddress
  notices?: RemovalNotices
}

/** Starts the transports; rejects when one cannot listen. Nobody is let in before `setPeers`. */
export async function openLinks(options: LinksOptions): Promise<Links> {
  const links = new TransportLinks(options)
  try {
    await links.start()
  } catch (error) {
    await links.close()
    throw error
  }
  return links
}

/** A removed node gets no session, and nothing that it sends is read. */
function sendNotice(connection: Connection, notice: string): void {
  const open = new OpenConnection(connection, { received() {}, drained() {}, doubted() {}, lost() {} })
  open.write({ kind: 'bye', reason: `this node is no longer a member\n${notice}` }, [0, 0])
  open.end(noticeTimeoutMs)
}

interface Hold {
  kind: 'held' | 'leg'
}

class TransportLinks implements Links {
  readonly self: PeerKey
  readonly #options: LinksOptions
  /** Drawn anew for each process: a restarted peer is a new session. */
  readonly #process = randomBytes(16).toString('hex')
  readonly protocols: Protocol[] = []
  readonly #peers = new Map<PeerKey, Peer>()
  readonly #watchers = new Set<() => void>()
  /** Most watchers read the status of all links. */
  readonly #notifying = new Throttle(() => {
    for (const changed of this.#watchers) changed()
  })
  readonly #strangers = new Set<PeerKey>()
  /** Kept here, because a peer may be held before it is known. */
  readonly #holds = new Map<PeerKey, Set<Hold>>()
  #edges: ReadonlySet<PeerKey> = new Set()
  #plan: LinkPlan | undefined
  /** While many links are updated together, watchers are called once at the end. */
  #batch: { isChanged: boolean } | undefined
  #isClosed = false

  constructor(options: LinksOptions) {
    this.self = options.self
    this.#options = options
  }

  async start(): Promise<void> {
    for (const transport of this.#options.transports) {
      await transport.start({
        isAllowed: (peer) => this.#options.notices?.has(peer) || this.#isAllowed(peer),
        accept: (connection) => this.#accept(connection, transport),
        pathChanged: (connection) => this.#peers.get(connection.peer)?.pathChanged(connection),
        mayFindPeers: () => {
          for (const peer of this.#peers.values()) peer.retrySoon()
        },
        externalAddressChanged: () => {
          for (const peer of this.#peers.values()) if (peer.status().state === 'connected') peer.networkChanged()
        },
        relayLinks: {
          relays: () => this.#plan?.relays ?? [],
          statusOf: (peer) => this.#peers.get(peer)?.status(),
          holdLeg: (peer) => this.#hold(peer, { kind: 'leg' }),
        },
      })
    }
  }

  serve(protocol: Protocol): void {
    if (this.#peers.size > 0) throw new Error(`protocol ${protocol.name} is served after peers were named`)
    if (this.protocols.some(({ name }) => name === protocol.name)) {
      throw new Error(`protocol ${protocol.name} is served twice`)
    }
    this.protocols.push(protocol)
  }

  setPeers(peers: ReadonlyMap<PeerKey, PeerAddresses>, edges: ReadonlySet<PeerKey> = new Set()): void {
    if (this.#isClosed) return
    const { isInside = () => false } = this.#options
    const others = new Map(
      [...peers].flatMap(([key, addresses]) =>
        key === this.self ? [] : [[key, underlayOnly(addresses, isInside)] as const],
      ),
    )
    for (const [key, peer] of [...this.#peers]) {
      if (others.has(key) && edges.has(key) === this.#edges.has(key)) continue
      this.#peers.delete(key)
      peer.close('the peer was removed')
    }
    this.#edges = edges
    for (const transport of this.#options.transports) transport.setPeers(others)
    this.#batched(() => {
      for (const [key, addresses] of others) {
        const known = this.#peers.get(key)
        if (known === undefined) this.#open(key, addresses)
        else known.addresses = addresses
      }
      this.#changed()
    })
  }

  setPlan(plan: LinkPlan | undefined): void {
    this.#plan = plan
    this.#batched(() => {
      for (const [key, peer] of this.#peers) peer.plan(this.#isStanding(key), plan?.absent.has(key) ?? false)
    })
  }

  hold(peer: PeerKey): () => void {
    return this.#hold(peer, { kind: 'held' })
  }

  networkChanged(): void {
    for (const transport of this.#options.transports) transport.networkChanged()
    for (const peer of this.#peers.values()) peer.networkChanged()
  }

  roleOf(peer: PeerKey): Role | undefined {
    return this.#peers.get(peer)?.role
  }

  status(roles = peersOnly): LinkStatus[] {
    return [...this.#peers.values()].filter(({ role }) => roles.includes(role)).map((peer) => peer.status())
  }

  pathOf(peer: PeerKey): DatagramPath | undefined {
    return this.#peers.get(peer)?.datagramPath
  }

  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    const closing = [...this.#peers.values()].map((peer) => peer.close('the peer is stopping'))
    this.#peers.clear()
    await Promise.all(closing)
    this.#notifying.cancel()
    await Promise.all(this.#options.transports.map((transport) => transport.close()))
  }

  #hold(peer: PeerKey, hold: Hold): () => void {
    const holds = this.#holds.get(peer) ?? new Set()
    this.#holds.set(peer, holds.add(hold))
    this.#peers.get(peer)?.hold(hold.kind)
    return () => {
      if (!holds.delete(hold)) return
      if (holds.size === 0) this.#holds.delete(peer)
      this.#peers.get(peer)?.release(hold.kind)
    }
  }

  #isStanding(peer: PeerKey): boolean {
    return this.#plan?.standing.has(peer) ?? !this.#edges.has(peer)
  }

  #open(peer: PeerKey, addresses: PeerAddresses): void {
    const { transports, clock, random, log, giveUpMs = defaultGiveUpMs } = this.#options
    const opened = new Peer({
      isStanding: this.#isStanding(peer),
      isLocalAddress: this.#options.isLocalAddress ?? isOnLocalNetwork,
      self: this.self,
      peer,
      role: this.#edges.has(peer) ? 'edge' : 'peer',
      process: this.#process,
      protocols: this.protocols,
      addresses,
      transports,
      giveUpMs,
      clock,
      random,
      log,
      changed: () => this.#changed(),
      receivedNotice: (text) => this.#options.notices?.received(text),
    })
    this.#peers.set(peer, opened)
    for (const { kind } of this.#holds.get(peer) ?? []) opened.hold(kind)
    opened.plan(this.#isStanding(peer), this.#plan?.absent.has(peer) ?? false)
  }

  #isAllowed(peer: PeerKey): boolean {
    if (this.#peers.has(peer)) return true
    if (this.#isClosed || peer === this.self || this.#strangers.has(peer)) return false
    if (this.#strangers.size >= maxNamedStrangers) this.#strangers.clear()
    this.#strangers.add(peer)
    this.#options.log.warn('a peer with an unknown key was refused', { peer })
    return false
  }

  #accept(connection: Connection, transport: LinkTransport): void {
    const { peer, host, from } = connection
    const notice = this.#peers.has(peer) ? undefined : this.#options.notices?.met(peer, host ?? from, false)
    if (notice !== undefined) sendNotice(connection, notice)
    else if (this.#isAllowed(peer)) this.#peers.get(peer)!.take(connection, transport)
    else closeQuietly(connection.stream)
  }

  #batched(update: () => void): void {
    const outer = this.#batch
    const batch = { isChanged: false }
    this.#batch = batch
    try {
      update()
    } finally {
      this.#batch = outer
    }
    if (batch.isChanged) this.#changed()
  }

  #changed(): void {
    if (this.#batch !== undefined) this.#batch.isChanged = true
    else this.#notifying.request()
  }
}
