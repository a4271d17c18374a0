import type { ClusterClock } from '../../../../../mesh/clock/cluster-clock.ts'
import {
  anyRole,
  type Channel,
  type ChannelHandlers,
  type Links,
  type PeerKey,
} from '../../../../../mesh/link/links.ts'
import {
  type Announcement,
  decodePeerMessage,
  edgeProtocol,
  encodeMessage,
  heartbeatMs,
  type PeerMessage,
} from '../protocol/messages.ts'
import { digestOf } from '../protocol/roster.ts'
import type { StoredRoster } from './stored-roster.ts'
import { planUplink } from './uplink-plan.ts'

export interface UplinkOptions {
  links: Links
  roster: StoredRoster
  clock: ClusterClock
  announcement(): Announcement
  needsRelay(): boolean
  isAlive(): boolean
}

interface Session {
  channel: Channel
  /** When each heartbeat without a response was sent, oldest first. */
  sentMs: number[]
  hasLeader?: boolean
  /** The announcement that the peer has, as JSON. */
  announced?: string
}

/** A slower response says too little about the time. */
const maxClockRttMs = 2000
const clockToleranceMs = 250
const maxUnanswered = 4

/** An edge node's end of the `edge` protocol: it chooses a full peer, and gets the roster and cluster time from it. */
export class Uplink {
  peer: PeerKey | undefined
  /** The cluster's feature level. Undefined until a peer has responded. */
  featureLevel: number | undefined
  readonly #options: UplinkOptions
  readonly #sessions = new Map<PeerKey, Session>()
  readonly #watchers = new Set<() => void>()
  #standing = new Set<PeerKey>()
  #plan = ''
  #round = 0

  /** Before the links know any peer. */
  constructor(options: UplinkOptions) {
    this.#options = options
    options.links.serve({ name: edgeProtocol, priority: 'control', opened: (channel) => this.#opened(channel) })
    options.links.onChange(() => queueMicrotask(() => this.review()))
  }

  get hasQuorum(): boolean {
    return this.hasQuorumAt(this.peer ?? '')
  }

  /** False for a peer that gets no heartbeats. */
  hasQuorumAt(peer: PeerKey): boolean {
    return this.#sessions.get(peer)?.hasLeader === true
  }

  /** Calls when `peer` has changed, until the returned function is called. */
  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  /** Sends the heartbeats. To be called every `heartbeatMs`. */
  beat(): void {
    this.#round++
    for (const key of this.#standing) this.#send(key)
    this.review()
  }

  /** Chooses again after any change, and sends what the peers do not know yet. */
  review(): void {
    const { links, roster, needsRelay, clock } = this.#options
    const announcement = this.#options.announcement()
    const linked = new Set(links.status().flatMap(({ peer, state }) => (state === 'connected' ? [peer] : [])))
    for (const [key, session] of this.#sessions) {
      const isLate = clock.monotonicMs() - (session.sentMs[0] ?? Number.POSITIVE_INFINITY) > heartbeatMs / 2
      if (isLate || !linked.has(key) || !this.#standing.has(key)) session.hasLeader = undefined
    }
    const candidates = roster.current.entries
      .filter(({ member }) => member.role === 'peer')
      .map(({ member: { key }, listens = false }) => ({
        key,
        listens,
        isNeighbour: announcement.neighbours.includes(key),
        hasLeader: this.#sessions.get(key)?.hasLeader,
      }))
    const former = this.peer
    const { uplink, standing } = planUplink({
      self: links.self,
      candidates,
      current: former,
      round: this.#round,
      needsRelay: needsRelay(),
    })
    this.peer = uplink
    this.#standing = standing
    const relays = candidates.filter(({ listens }) => listens).map(({ key }) => key)
    // Neighbours notice this node's death by their link. A link that leaves the local network would cost idle traffic.
    const metered = links.status(anyRole).flatMap(({ peer, way, isLocal }) => (way && !isLocal ? peer : []))
    const open = new Set([...standing, ...announcement.neighbours.filter((key) => !metered.includes(key))])
    const plan = JSON.stringify([[...open].sort(), relays])
    if (plan !== this.#plan) links.setPlan({ standing: open, relays, absent: new Set() })
    this.#plan = plan
    for (const [key, { hasLeader, sentMs, announced }] of this.#sessions) {
      const isUnasked = standing.has(key) && linked.has(key) && hasLeader === undefined && sentMs.length === 0
      if (isUnasked || announced !== (key === uplink ? JSON.stringify(announcement) : undefined)) this.#send(key)
    }
    if (uplink !== former) for (const changed of this.#watchers) changed()
  }

  #send(key: PeerKey): void {
    const { roster, clock, isAlive } = this.#options
    const session = this.#sessions.get(key)
    if (session === undefined || session.sentMs.length >= maxUnanswered) return
    const announcement = key === this.peer ? this.#options.announcement() : undefined
    const isNews = JSON.stringify(announcement) !== session.announced
    session.announced = JSON.stringify(announcement)
    session.sentMs.push(clock.monotonicMs())
    session.channel.send(
      encodeMessage({
        isAlive: isAlive(),
        roster: announcement && digestOf(roster.current),
        announcement: isNews ? announcement : undefined,
      }),
    )
  }

  #opened(channel: Channel): ChannelHandlers {
    const session: Session = { channel, sentMs: [] }
    this.#sessions.set(channel.peer, session)
    queueMicrotask(() => this.review())
    return {
      received: (bytes) => this.#received(session, decodePeerMessage(bytes)),
      closed: () => {
        if (this.#sessions.get(channel.peer) === session) this.#sessions.delete(channel.peer)
        queueMicrotask(() => this.review())
      },
    }
  }

  #received(session: Session, { status, roster, recoveryPublicKey, removals }: PeerMessage): void {
    const { clock } = this.#options
    const isUplink = session.channel.peer === this.peer
    if (status !== undefined) {
      const rttMs = clock.monotonicMs() - (session.sentMs.shift() ?? 0)
      const offsetMs = status.timeMs + rttMs / 2 - clock.machineMs()
      const isOff = Math.abs(offsetMs - clock.offsetMs) > clockToleranceMs + rttMs / 2
      if ((isUplink || this.peer === undefined) && rttMs < maxClockRttMs && isOff) clock.offsetMs = offsetMs
      session.hasLeader = status.hasLeader
      this.featureLevel = status.level
    }
    // Not within the link's own call, because a roster may close that link.
    queueMicrotask(() => {
      if (roster !== undefined && isUplink) this.#options.roster.update(roster)
      if (recoveryPublicKey !== undefined && isUplink) this.#options.roster.setRecoveryPublicKey(recoveryPublicKey)
      if (removals !== undefined && isUplink) this.#options.roster.setRemovals(removals)
      this.review()
    })
  }
}
