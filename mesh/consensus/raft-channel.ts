import type { Clock } from '../clock/clock.ts'
import type { IsSecret } from '../compression/message-compressor.ts'
import type { Channel, ChannelHandlers, LinkStatus, Links, PeerKey } from '../link/links.ts'
import type { Transport } from '../log/transport.ts'
import type { Logger } from '../logger/logger.ts'
import type { Mode } from '../route/route-message.ts'
import type { Router } from '../route/router.ts'
import { decodeHandshake, encodeHandshake, type LogIdentity, mismatch } from './handshake.ts'
import { RaftSession } from './raft-session.ts'

export interface RaftChannelOptions {
  links: Links
  router: Router
  /** Datagrams are exchanged only with nodes of the same log. */
  identity: LogIdentity
  isSecret?: IsSecret
  /** A log can diverge during a session, after the handshake. */
  hasDiverged?(peer: PeerKey): boolean
  /** Called every half minute or so while this learner sends many requests to the leader. */
  busy?(): void
  clock: Clock
  logger: Logger
}

/**
 * A node that sends the leader more than this through the tree opens a link of its own, so that other sites do not carry
 * its traffic. A datagram counts as its size plus the headers of its packets.
 */
const busy = { windowMs: 30_000, bytes: 8192, headerBytes: 400 }

/** Carries Raft's datagrams: on the link to a peer if it is open, and otherwise along the tree. */
export class RaftChannel implements Transport {
  readonly #options: RaftChannelOptions
  readonly #sessions = new Map<PeerKey, RaftSession>()
  readonly #refusals = new Map<PeerKey, string>()
  readonly #heardMs = new Map<PeerKey, number>()
  readonly #dropping = new Set<PeerKey>()
  readonly #usage = new Map<PeerKey, { sinceMs: number; bytes: number }>()
  /** A session without a connection would queue datagrams until they are stale, so only these peers get any directly. */
  #connected = new Set<PeerKey>()
  #status = { atMs: Number.NEGATIVE_INFINITY, byPeer: new Map<PeerKey, LinkStatus>() }
  #deliver: ((from: PeerKey, datagram: Uint8Array) => void) | undefined
  #lost: ((peer: PeerKey) => void) | undefined
  #reachable: ((peer: PeerKey) => void) | undefined

  /** Before the links know any peer. */
  constructor(options: RaftChannelOptions) {
    this.#options = options
    const { links, router } = options
    links.serve({ name: 'raft', priority: 'control', opened: (channel) => this.#opened(channel) })
    links.onChange(() => this.#linksChanged())
    router.serve('raft', (from, datagram) => this.#received(from, datagram))
    router.listen({ reachable: (learner) => this.#reachable?.(learner) })
  }

  send(to: PeerKey, datagram: Uint8Array, isRoutine = false): void {
    const { router, logger } = this.#options
    const session = this.#connected.has(to) ? this.#sessions.get(to) : undefined
    const mode = this.#modeOf(to, isRoutine)
    if (mode === 'normal') this.#count(to, datagram.byteLength)
    const prefersTree = !session?.isAccepted || isRoutine
    if (prefersTree && router.send(to, 'raft', datagram, mode)) return
    if (!session?.isAccepted) return
    if (session.send(datagram)) this.#dropping.delete(to)
    else if (!this.#dropping.has(to)) {
      this.#dropping.add(to)
      logger.warn('datagrams to a peer are dropped', { to, queuedBytes: session.queuedBytes, bytes: datagram.length })
    }
  }

  queuedBytes(to: PeerKey): number {
    return this.#sessions.get(to)?.queuedBytes ?? this.#options.router.queuedBytes(to)
  }

  roundTripMs(node: PeerKey): number | undefined {
    const { router, clock } = this.#options
    if (!this.#connected.has(node)) return router.table.offer?.rttMs
    if (clock.monotonicMs() - this.#status.atMs > 1000) this.#readStatus()
    return this.#status.byPeer.get(node)?.rttMs
  }

  receivedBytes(node: PeerKey): number | undefined {
    return this.#readStatus().get(node)?.receivedBytes
  }

  isLocal(node: PeerKey): boolean {
    return this.#sessions.get(node)?.isLocal === true
  }

  receive(deliver: (from: PeerKey, datagram: Uint8Array) => void): void {
    this.#deliver = deliver
  }

  onLost(lost: (peer: PeerKey) => void): void {
    this.#lost = lost
  }

  onReachable(reachable: (peer: PeerKey) => void): void {
    this.#reachable = reachable
  }

  /** `clock.monotonicMs()` at the peer's last datagram. */
  heardMs(peer: PeerKey): number | undefined {
    return this.#heardMs.get(peer)
  }

  /** Peers that have another log, and why, until their handshake names this one. */
  get refusals(): ReadonlyMap<PeerKey, string> {
    return this.#refusals
  }

  /** A learner only turns to another voter when the leader does not respond. The leader may be on its path to that voter. */
  #modeOf(to: PeerKey, isRoutine: boolean): Mode {
    if (isRoutine) return 'routine'
    const { table } = this.#options.router
    return table.isRoot || to === table.position.leader ? 'normal' : 'redundant'
  }

  #count(to: PeerKey, sizeBytes: number): void {
    const { links, router, clock } = this.#options
    const { isRoot, position } = router.table
    // Voters are linked anyway, and a learner that has no route must not be dialled for the leader's probes.
    if (isRoot ? router.table.hopTo(to) === undefined : to !== position.leader) return
    const nowMs = clock.monotonicMs()
    let usage = this.#usage.get(to)
    if (usage === undefined || nowMs - usage.sinceMs > busy.windowMs) {
      usage = { sinceMs: nowMs, bytes: 0 }
      this.#usage.set(to, usage)
    }
    const wasBusy = usage.bytes >= busy.bytes
    usage.bytes += sizeBytes + busy.headerBytes
    if (wasBusy || usage.bytes < busy.bytes) return
    links.hold(to)()
    if (!isRoot) this.#options.busy?.()
  }

  #readStatus(): ReadonlyMap<PeerKey, LinkStatus> {
    const { links, clock } = this.#options
    this.#status = { atMs: clock.monotonicMs(), byPeer: new Map(links.status().map((link) => [link.peer, link])) }
    return this.#status.byPeer
  }

  #linksChanged(): void {
    const status = this.#readStatus()
    const before = this.#connected
    const open = [...status.values()].filter(({ state, isIdle }) => state === 'connected' && !isIdle)
    this.#connected = new Set(open.map(({ peer }) => peer))
    for (const [peer, session] of this.#sessions) session.isLocal = status.get(peer)?.isLocal === true
    for (const peer of before) if (status.get(peer)?.state !== 'connected') this.#lost?.(peer)
    for (const peer of this.#connected) {
      if (!before.has(peer) && this.#sessions.get(peer)?.isAccepted) this.#reachable?.(peer)
    }
  }

  #opened(channel: Channel): ChannelHandlers {
    const { peer } = channel
    const { identity, isSecret, logger } = this.#options
    const session = new RaftSession(channel, isSecret)
    this.#sessions.set(peer, session)
    channel.send(encodeHandshake(identity))
    let isFirst = true
    return {
      received: (message) => {
        // A message proves the connection, whatever was last reported of the link.
        this.#connected.add(peer)
        if (isFirst) {
          isFirst = false
          this.#greeted(peer, session, message)
        } else if (session.isAccepted) {
          try {
            for (const datagram of session.decode(message)) this.#received(peer, datagram)
          } catch (error) {
            logger.warn('a message is dropped', { from: peer, error: (error as Error).message })
          }
        }
      },
      closed: () => {
        if (this.#sessions.get(peer) === session) this.#sessions.delete(peer)
      },
    }
  }

  #received(from: PeerKey, datagram: Uint8Array): void {
    if (this.#options.hasDiverged?.(from)) return
    this.#heardMs.set(from, this.#options.clock.monotonicMs())
    this.#deliver?.(from, datagram)
  }

  #greeted(from: PeerKey, session: RaftSession, message: Uint8Array): void {
    const { identity, logger } = this.#options
    const reason = mismatch(identity, decodeHandshake(message))
    if (reason !== undefined) {
      this.#refusals.set(from, reason)
      logger.error('a peer has a different log and is excluded from replication', { from, reason })
      return
    }
    session.isAccepted = true
    session.isLocal = this.#readStatus().get(from)?.isLocal === true
    this.#refusals.delete(from)
    this.#reachable?.(from)
  }
}
