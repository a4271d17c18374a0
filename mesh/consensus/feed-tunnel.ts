import type { Clock } from '../clock/clock.ts'
import type { Links, PeerKey } from '../link/links.ts'
import type { MemberLog } from '../log/member-log.ts'
import type { FeedPolicy, FeedSender } from '../log/operations/feed-sender.ts'
import type { FeedStream } from '../log/operations/learner-feed.ts'
import type { Router } from '../route/router.ts'
import type { Tunnels } from '../tunnel/tunnels.ts'
import type { LogIdentity } from './handshake.ts'
import { assertSameLog, metadataOf, openAtFirst } from './operations-tunnel.ts'

export interface FeedTunnelOptions extends LogIdentity, Pick<FeedPolicy, 'mayDelay' | 'isSecret'> {
  links: Links
  tunnels: Tunnels
  clock: Clock
  tickMs: number
}

const purpose = 'pushed-feed'
/** A public member may be the parent of every site. */
const maxServed = 512
/** A learner asks its parent, and then this many other neighbours. */
const maxAlternatives = 2
/** The leader feeds this many busy learners besides its children. Further ones stay with their parents. */
const maxShortcuts = 2
/** How long a learner counts as busy after it was last found to be. */
const busyTicks = 600
/** A learner that had no route for `outageTicks` waits this long for a planned parent before it catches up from another. */
const [outageTicks, plannedParentTicks] = [50, 20]

/** Carries committed operations down the tree: from this node's parent, and to its children. */
export class FeedTunnels {
  readonly #options: FeedTunnelOptions
  readonly #router: Router
  readonly #log: () => MemberLog | undefined
  readonly #senders = new Map<FeedSender, PeerKey>()
  #localPeers = new Set<PeerKey>()
  #shortcuts = 0
  #busyUntilMs = Number.NEGATIVE_INFINITY
  /** The best source at the last check. */
  #source: PeerKey | undefined
  /** When this learner lost its route, while it has none. */
  #lostMs: number | undefined
  #waitsUntilMs = Number.NEGATIVE_INFINITY

  /** `log` returns undefined until the log is open. */
  constructor(options: FeedTunnelOptions, router: Router, log: () => MemberLog | undefined) {
    const { links, tunnels, mayDelay, isSecret } = options
    this.#options = options
    this.#router = router
    this.#log = log
    tunnels.accept(purpose, (tunnel, { metadata }, peer) => {
      assertSameLog(options, metadata)
      const from = Number(metadata?.from)
      if (!Number.isSafeInteger(from)) throw new Error('the request does not specify the first operation')
      if (this.#senders.size >= maxServed) throw new Error(`this node already sends operations to ${maxServed} peers`)
      const isShortcut = metadata?.shortcut === links.self
      if (isShortcut && this.#shortcuts >= maxShortcuts)
        throw new Error(`this node already feeds ${maxShortcuts} busy learners`)
      const sender = log()?.sendFeed(tunnel, { from, mayDelay, isSecret, isLocal: () => this.#localPeers.has(peer) })
      if (sender === undefined) throw new Error('this node has no operations yet')
      this.#senders.set(sender, peer)
      if (isShortcut) this.#shortcuts++
      tunnel.once('close', () => {
        this.#senders.delete(sender)
        if (isShortcut) this.#shortcuts--
      })
    })
    links.onChange(() => {
      this.#localPeers = new Set(links.status().flatMap(({ peer, isLocal }) => (isLocal ? [peer] : [])))
    })
    router.listen({
      pulsed: (child) => {
        for (const [sender, peer] of this.#senders) if (peer === child) sender.flush()
      },
      changed: () => this.check(),
    })
  }

  /** This node sends so many requests that it has a link of its own to the leader. */
  markBusy(): void {
    const { clock, tickMs } = this.#options
    this.#busyUntilMs = clock.monotonicMs() + busyTicks * tickMs
  }

  /** Moves the feed if the best source has changed. To be called about once a second. */
  check(): void {
    this.#followRoute()
    const parent = this.#parent
    const source = parent && (this.#shortcut ?? parent)
    if (source !== undefined && source !== this.#source) this.#log()?.feed.move()
    this.#source = source
  }

  /** Opens a feed from the best source, or else from another neighbour that has a route to a voter. */
  async open(from: number, avoid: readonly PeerKey[]): Promise<FeedStream> {
    const parent = this.#parent
    if (parent === undefined && this.#isWaiting) throw new Error('no planned parent has a route yet')
    const { parents } = this.#router.table
    const shortcut = this.#shortcut
    const rank = (peer: PeerKey): number => [parent, shortcut].indexOf(peer)
    const peers = parents.sort((a, b) => rank(b) - rank(a)).slice(0, 1 + maxAlternatives)
    peers.sort((a, b) => Number(avoid.includes(a)) - Number(avoid.includes(b)))
    const metadata = { ...metadataOf(this.#options), from: `${from}`, ...(shortcut && { shortcut }) }
    return openAtFirst(peers, this.#options.tunnels, { purpose, metadata })
  }

  #followRoute(): void {
    const { clock, tickMs } = this.#options
    const nowMs = clock.monotonicMs()
    if (this.#router.table.parent === undefined) {
      if (this.#source !== undefined) this.#lostMs = nowMs
      return
    }
    if (nowMs - (this.#lostMs ?? nowMs) >= outageTicks * tickMs)
      this.#waitsUntilMs = nowMs + plannedParentTicks * tickMs
    this.#lostMs = undefined
  }

  get #isWaiting(): boolean {
    return this.#options.clock.monotonicMs() < this.#waitsUntilMs
  }

  /**
   * The parent to take operations from. A node without a route dials the voters, so their offers come first when it returns.
   * If all sites returned together and caught up there, the voters would send each a backlog that grows with their number.
   */
  get #parent(): PeerKey | undefined {
    const { table } = this.#router
    const { parent, position } = table
    if (parent === undefined || position.uplinks.length === 0 || position.uplinks.includes(parent)) return parent
    // The router limits its changes of the parent, and may not have chosen the best one yet.
    const best = table.parents[0]!
    if (position.uplinks.includes(best)) return best
    return this.#isWaiting ? undefined : parent
  }

  /**
   * The leader, if this learner is busy and its parent is in a third site. That site would have to forward each operation
   * at once. A parent on the local network is kept, so that the log crosses the uplink only once.
   */
  get #shortcut(): PeerKey | undefined {
    if (this.#options.clock.monotonicMs() >= this.#busyUntilMs) return undefined
    const { parent, parents, position } = this.#router.table
    if (parent === undefined || parent === position.leader || this.#localPeers.has(parent)) return undefined
    return parents.find((peer) => peer === position.leader)
  }
}
