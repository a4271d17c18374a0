import type { Membership } from '../../../../../mesh/identity/membership.ts'
import type { RemovalNotice } from '../../../../../mesh/identity/removal/notice.ts'
import type { Channel, ChannelHandlers, PeerAddresses, PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { addressesAt } from '../../../../../mesh/node/addresses.ts'
import { addedRanges } from '../../../../cluster/assignment/added-ranges.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { type Announcement, decodeHeartbeat, encodeMessage, type PeerMessage } from '../protocol/messages.ts'
import { digestOf, type Removals, type Roster, rosterDelta } from '../protocol/roster.ts'

export interface SessionSources {
  membership: Pick<
    Membership,
    'read' | 'isQuarantined' | 'nodes' | 'edge' | 'addresses' | 'finding' | 'announce' | 'removals'
  >
  revision(): number
  recoveryPublicKey(): string | undefined
  /** See `noticeKeyOf`. */
  noticeKey(): string
  status(): NonNullable<PeerMessage['status']>
  heard(edge: PeerKey): void
  setEdges(edges: Map<PeerKey, PeerAddresses>): void
  log: Logger
}

/** A removed edge node stays linked this long, so that the roster which tells it so arrives. */
const farewellMs = 2000
/** Every site receives an announcement, so edge nodes must not cause writes at will. */
const announcePauseMs = 3000
/** An edge node that does not read gets no further messages. */
const maxQueuedBytes = 1024 * 1024
/** The removal notices that an edge node gets in each session: those of its own site, and then the newest others. */
const maxNotices = 16

/** The last two fields are what the edge node was sent in this session. */
interface Follower {
  channel: Channel
  warnings: string[]
  recoveryPublicKey?: string
  removals?: Removals
}

/** A full peer's end of the `edge` protocol: it answers heartbeats, sends the roster and stores announced addresses. */
export class EdgeSessions {
  /** The edge nodes that use this peer as their uplink. */
  readonly followers = new Map<PeerKey, Follower>()
  /** All open sessions. A session ends at once if the agent stops, but only after a minute if the host dies. */
  readonly channels = new Map<PeerKey, Channel>()
  readonly #sources: SessionSources
  readonly #pending = new Map<PeerKey, Announcement>()
  readonly #leaving = new Set<PeerKey>()
  readonly #announcer: Reconciler
  #roster: Roster = { revision: 0, entries: [] }
  #digest = ''
  #notices: RemovalNotice[] = []

  constructor(sources: SessionSources) {
    this.#sources = sources
    this.#announcer = new Reconciler({
      reconcile: () => this.#announce(),
      failed: ({ message }) => sources.log.debug("an edge node's addresses were not stored", { error: message }),
      retry: announcePauseMs,
      delaysWakeAfterFailure: true,
      cooldownMs: () => announcePauseMs,
    })
  }

  opened(channel: Channel): ChannelHandlers {
    this.channels.set(channel.peer, channel)
    return {
      received: (bytes) => this.#received(channel, bytes),
      closed: () => {
        if (this.channels.get(channel.peer) === channel) this.channels.delete(channel.peer)
        if (this.followers.get(channel.peer)?.channel === channel) this.followers.delete(channel.peer)
      },
    }
  }

  membersChanged(): void {
    const { membership, revision } = this.#sources
    this.#notices = membership.removals
    const admitted = membership.nodes.filter(({ key }) => !membership.isQuarantined(key))
    const entries = admitted.map(({ token: _, ...member }) => ({
      member,
      addresses: membership.addresses(member.key),
      listens: membership.finding(member.key)?.listens,
    }))
    const roster = { revision: revision(), entries, addedRanges: addedRanges(membership) }
    if (digestOf(roster) === this.#digest) return
    const delta = rosterDelta(this.#roster, roster)
    this.#roster = roster
    this.#digest = digestOf(roster)
    for (const [key, { channel }] of this.followers) {
      if (!delta.removed?.includes(key)) send(channel, { roster: delta })
      // A quarantined node only loses its link, because a dismissed node stops for good.
      else if (membership.isQuarantined(key)) this.followers.delete(key)
      else this.#dismiss(channel)
    }
    this.#link()
  }

  stop(): void {
    void this.#announcer.stop()
  }

  #dismiss(channel: Channel): void {
    send(channel, { roster: { revision: this.#roster.revision, entries: [] } })
    this.followers.delete(channel.peer)
    this.#leaving.add(channel.peer)
    setTimeout(() => {
      this.#leaving.delete(channel.peer)
      this.#link()
    }, farewellMs).unref()
  }

  #link(): void {
    const { membership, setEdges } = this.#sources
    const edges = this.#roster.entries.flatMap(({ member }) => (member.role === 'edge' ? [member.key] : []))
    setEdges(new Map([...edges, ...this.#leaving].map((key) => [key, membership.addresses(key)])))
  }

  #received(channel: Channel, bytes: Uint8Array): void {
    const { membership, heard, status, revision } = this.#sources
    const { peer: key } = channel
    if (membership.edge(key) === undefined || membership.isQuarantined(key)) return
    const { roster: digest, isAlive, announcement } = decodeHeartbeat(bytes)
    if (isAlive) heard(key)
    const known = this.followers.get(key)
    const recoveryPublicKey = digest === undefined ? undefined : this.#sources.recoveryPublicKey()
    const removals = digest === undefined ? undefined : this.#removalsFor(key)
    if (digest === undefined) this.followers.delete(key)
    else
      this.followers.set(key, {
        channel,
        warnings: (announcement ?? known)?.warnings ?? [],
        recoveryPublicKey,
        removals,
      })
    if (announcement !== undefined) {
      this.#pending.set(key, announcement)
      this.#announcer.wake()
    }
    const isOutdated = digest !== undefined && digest !== this.#digest
    send(channel, {
      status: status(),
      roster: isOutdated ? { ...this.#roster, revision: revision() } : undefined,
      recoveryPublicKey: recoveryPublicKey === known?.recoveryPublicKey ? undefined : recoveryPublicKey,
      removals: Bun.deepEquals(removals, known?.removals) ? undefined : removals,
    })
  }

  #removalsFor(edge: PeerKey): Removals {
    const own = this.#sources.membership.edge(edge)?.site
    const ranked = this.#notices.toSorted((a, b) => Number(a.site === own) - Number(b.site === own))
    return { key: this.#sources.noticeKey(), notices: ranked.slice(-maxNotices) }
  }

  async #announce(): Promise<void> {
    const { membership } = this.#sources
    const store = async ([key, announcement]: [PeerKey, Announcement]) => {
      const { endpoints, neighbours, site } = announcement
      const finding = { rendezvous: [], listens: false, neighbours, site, isQuiet: true }
      // An edge node that has moved on announces itself through its new uplink.
      if (this.followers.has(key)) await membership.announce(key, addressesAt(endpoints), finding)
      if (this.#pending.get(key) === announcement) this.#pending.delete(key)
    }
    await Promise.all([...this.#pending].map(store))
  }
}

function send(channel: Channel, message: PeerMessage): void {
  if (channel.queuedBytes < maxQueuedBytes) channel.send(encodeMessage(message))
}
