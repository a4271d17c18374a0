import type { IsSecret } from '../compression/message-compressor.ts'
import { Throttle } from '../concurrency/throttle.ts'
import type { Channel, ChannelHandlers, Links, PeerKey } from '../link/links.ts'
import { Neighbour } from './neighbour.ts'
import { PulseBatcher } from './pulse-batcher.ts'
import type { Mode, RoutedDatagram, Service } from './route-message.ts'
import { maxHops, type Position, RouteTable } from './route-table.ts'

export interface RouterOptions {
  links: Links
  /** Identifies the log. */
  log: string
  isSecret?: IsSecret
  /** The unit of the router's delays. */
  tickMs: number
}

/** What users of the router can listen to. */
export interface RouterListener {
  /** A route to this learner has appeared or moved. */
  reachable?(learner: PeerKey): void
  /** The routes, the parent or the voters may have changed. */
  changed?(): void
  /** A pulse is sent to this neighbour in this turn. */
  pulsed?(neighbour: PeerKey): void
}

/** Each hop doubles a redundant datagram, so after this many hops it only goes to the parent. */
const maxRedundantHops = 3
/**
 * When a voter or the leader is lost, neighbours still offer outdated paths, and trying each in turn floods the cluster
 * with announcements. With this limit on changes of the parent, the withdrawals overtake those paths.
 */
const parentChanges = { max: 3, withinTicks: 30 }

/**
 * Forwards datagrams between learners and voters along the standing links, so that they need no link of their own.
 * Datagrams may be lost, duplicated or reordered. Forwarding nodes can read them: all members are trusted alike.
 */
export class Router {
  readonly table: RouteTable
  readonly #options: RouterOptions
  readonly #neighbours = new Map<PeerKey, Neighbour>()
  readonly #services = new Map<Service, (from: PeerKey, bytes: Uint8Array) => void>()
  readonly #listeners: RouterListener[] = []
  readonly #batcher: PulseBatcher
  readonly #updating = new Throttle(() => this.#update())
  #routes = new Map<PeerKey, PeerKey>()
  #parent: PeerKey | undefined
  #recentParentChanges = 0
  #isUpdateDue = false

  /** Before the links know any peer. */
  constructor(options: RouterOptions) {
    const { links, tickMs } = options
    this.#options = options
    this.table = new RouteTable(links.self)
    this.#batcher = new PulseBatcher({
      send: (hop, datagram) => this.#neighbours.get(hop)?.send(datagram),
      pulsed: (hop) => {
        for (const listener of this.#listeners) listener.pulsed?.(hop)
      },
      downMs: tickMs / 2,
      upMs: 30 * tickMs,
    })
    links.serve({ name: 'route', priority: 'control', opened: (channel) => this.#opened(channel) })
    links.onChange(() => this.update())
  }

  /** The neighbour through which this learner reaches the voters. */
  get parent(): PeerKey | undefined {
    return this.#parent
  }

  /** The learners that can be reached through a neighbour. */
  get learners(): Iterable<PeerKey> {
    return this.#routes.keys()
  }

  serve(service: Service, deliver: (from: PeerKey, bytes: Uint8Array) => void): void {
    this.#services.set(service, deliver)
  }

  listen(listener: RouterListener): void {
    this.#listeners.push(listener)
  }

  setPosition(position: Position): void {
    this.table.position = position
    this.update()
  }

  /** Returns false if there is no route. */
  send(to: PeerKey, service: Service, bytes: Uint8Array, mode: Mode = 'normal'): boolean {
    const from = this.#options.links.self
    const isSent = this.#forward({ from, to, service, mode, hops: 0, bytes }, from)
    if (mode === 'routine') this.#batcher.settled(from)
    return isSent
  }

  /** The bytes that wait for the first hop to this node. */
  queuedBytes(to: PeerKey): number {
    return this.#neighbours.get(this.table.hopTo(to) ?? this.#parent ?? to)?.queuedBytes ?? 0
  }

  /** Reads the links' state, and announces what has changed. Calls of one turn are combined. */
  update(): void {
    if (this.#isUpdateDue) return
    this.#isUpdateDue = true
    queueMicrotask(() => this.#updating.request())
  }

  close(): void {
    this.#batcher.close()
    this.#updating.cancel()
    this.#listeners.length = 0
  }

  #update(): void {
    this.#isUpdateDue = false
    const { links, log } = this.#options
    for (const { peer, state, isIdle, isLocal = false, rttMs } of links.status()) {
      const neighbour = this.#neighbours.get(peer)
      if (neighbour === undefined) continue
      neighbour.isLocal = isLocal
      this.table.setLink(peer, neighbour.isAgreed && state === 'connected' && !isIdle, rttMs)
    }
    this.#chooseParent()
    for (const [peer, announcement] of this.table.announcements()) {
      const neighbour = this.#neighbours.get(peer)
      if (neighbour?.isAgreed) neighbour.announce({ log, ...announcement })
    }
    const before = this.#routes
    this.#routes = this.table.routes
    this.#parent = this.table.parent
    for (const listener of this.#listeners) {
      listener.changed?.()
      for (const [learner, hop] of this.#routes) if (before.get(learner) !== hop) listener.reachable?.(learner)
    }
  }

  #chooseParent(): void {
    if (this.#recentParentChanges >= parentChanges.max || !this.table.chooseParent()) return
    this.#recentParentChanges++
    const expire = (): void => {
      if (this.#recentParentChanges-- === parentChanges.max) this.update()
    }
    setTimeout(expire, parentChanges.withinTicks * this.#options.tickMs).unref()
  }

  #opened(channel: Channel): ChannelHandlers {
    const { peer } = channel
    const { log, isSecret } = this.#options
    const neighbour = new Neighbour(channel, isSecret)
    this.#neighbours.set(peer, neighbour)
    this.table.remove(peer)
    this.table.setLink(peer, false)
    neighbour.announce({ log, offer: this.table.offer, below: [] })
    return {
      received: (bytes) => {
        const message = neighbour.decode(bytes)
        if (Array.isArray(message)) {
          if (neighbour.isAgreed) this.#received(peer, message)
        } else if (message.log === log) {
          neighbour.isAgreed = true
          this.table.heard(peer, message)
          this.#updating.request()
        }
      },
      closed: () => {
        if (this.#neighbours.get(peer) !== neighbour) return
        this.#neighbours.delete(peer)
        this.table.remove(peer)
        this.#batcher.settled(peer)
        this.update()
      },
    }
  }

  #received(neighbour: PeerKey, datagrams: readonly RoutedDatagram[]): void {
    const { self } = this.#options.links
    for (const datagram of datagrams) {
      if (datagram.to === self) {
        if (datagram.mode === 'routine' && !this.table.isRoot) this.#batcher.expect(self)
        this.#services.get(datagram.service)?.(datagram.from, datagram.bytes)
      } else if (datagram.hops < maxHops) this.#forward({ ...datagram, hops: datagram.hops + 1 }, neighbour)
    }
    if (datagrams.some(({ mode }) => mode === 'routine')) this.#batcher.settled(neighbour)
  }

  #forward(datagram: RoutedDatagram, source: PeerKey): boolean {
    const { to, mode, hops } = datagram
    const direct = this.table.isUp(to) ? to : undefined
    const down = this.table.hopTo(to)
    const up = source === this.#parent ? undefined : this.#parent
    const hop = mode === 'routine' ? (down ?? up ?? direct) : (direct ?? down ?? up)
    if (mode === 'redundant' && direct === undefined && hops < maxRedundantHops) {
      const others = this.table.position.uplinks.filter((uplink) => uplink !== source && uplink !== hop)
      for (const uplink of others) if (this.table.isUp(uplink)) this.#neighbours.get(uplink)?.send(datagram)
    }
    if (hop === undefined || hop === source) return false
    if (mode !== 'routine') this.#neighbours.get(hop)?.send(datagram)
    else if (hop !== down) this.#batcher.up(hop, datagram)
    else {
      // The node that sends the heartbeats forwards no responses.
      if (hops > 0) this.#batcher.expect(hop)
      this.#batcher.down(hop, datagram)
    }
    return true
  }
}
