import type { Clock } from '../../clock/clock.ts'
import type { LinkStatus, PeerKey } from '../links.ts'

/** How long a path change is reported, and how many are counted. */
const recentMs = 5 * 60_000
const maxRecent = 1000

/** The part of a link's status whose changes are announced. */
export type LinkState = Pick<LinkStatus, 'state' | 'isIdle' | 'hasLegFailed' | 'isLocal' | 'way' | 'via' | 'host'>

/** Remembers what `LinkStatus` says about one link beyond its counters. */
export class LinkReport {
  sentBytes = 0
  receivedBytes = 0
  rttMs: number | undefined
  readonly #peer: PeerKey
  readonly #clock: Clock
  #state: LinkState = { state: 'connecting' }
  /** What an idle link reports of its last connection. */
  #last: Pick<LinkState, 'way' | 'isLocal'> = {}
  #sinceMs: number
  #path: number | undefined
  #lastPath: number | undefined
  #changedAtMs: number[] = []
  #peerProcess: string | undefined

  constructor(peer: PeerKey, clock: Clock) {
    this.#peer = peer
    this.#clock = clock
    this.#sinceMs = clock.nowMs()
  }

  /**
   * Returns true if the state has changed. A link that opens on demand usually starts relayed and then becomes direct,
   * which is not counted as a path change. A restart of the peer says nothing about the network, so it resets the count.
   */
  connected(path: number, state: LinkState, isStanding: boolean, peerProcess: string | undefined): boolean {
    if (peerProcess !== this.#peerProcess) {
      this.#peerProcess = peerProcess
      this.#changedAtMs = []
      this.#lastPath = undefined
    }
    const isNewPath = path !== this.#path
    const isUpgrade = !isStanding && this.#path !== undefined && this.#state.way !== state.way
    if (isNewPath && this.#lastPath !== undefined && !isUpgrade) {
      this.#changedAtMs = [...this.#recentChanges(), this.#clock.monotonicMs()].slice(-maxRecent)
    }
    this.#path = path
    this.#lastPath = path
    this.#last = { way: state.way, isLocal: state.isLocal }
    return this.#set(state) || isNewPath
  }

  /** Returns true if the state has changed. */
  unconnected({ isIdle, isReachable }: { isIdle: boolean; isReachable: boolean }, hasLegFailed: boolean): boolean {
    this.#path = undefined
    if (!isIdle) return this.#set({ state: 'connecting' })
    this.#lastPath = undefined
    return this.#set({
      state: isReachable ? 'connected' : 'connecting',
      isIdle,
      hasLegFailed: hasLegFailed || undefined,
      ...this.#last,
    })
  }

  status(counters: Pick<LinkStatus, 'resentBytes' | 'lostPackets' | 'wayChanges' | 'lastError'>): LinkStatus {
    const { state, isIdle, hasLegFailed, isLocal, way, via, host } = this.#state
    return {
      peer: this.#peer,
      state,
      isIdle,
      hasLegFailed,
      isLocal,
      way,
      via,
      host,
      rttMs: way === undefined ? undefined : this.rttMs,
      sentBytes: this.sentBytes,
      receivedBytes: this.receivedBytes,
      resentBytes: counters.resentBytes,
      lostPackets: counters.lostPackets,
      wayChanges: counters.wayChanges,
      sinceMs: this.#sinceMs,
      recentWayChanges: this.#recentChanges().length,
      lastError: state === 'connecting' ? counters.lastError : undefined,
    }
  }

  #set(next: LinkState): boolean {
    const previous = this.#state
    this.#state = next
    if (next.state !== previous.state) this.#sinceMs = this.#clock.nowMs()
    return (['state', 'isIdle', 'hasLegFailed', 'isLocal', 'way', 'via'] as const).some(
      (key) => next[key] !== previous[key],
    )
  }

  #recentChanges(): readonly number[] {
    if (this.#changedAtMs.length === 0) return this.#changedAtMs
    const sinceMs = this.#clock.monotonicMs() - recentMs
    this.#changedAtMs = this.#changedAtMs.filter((atMs) => atMs > sinceMs)
    return this.#changedAtMs
  }
}
