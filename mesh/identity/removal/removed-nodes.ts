import type { Clock } from '../../clock/clock.ts'
import type { PeerKey, RemovalNotices } from '../../link/links.ts'
import type { RemovalNotice } from './notice.ts'

/** A removed node that this node has met lately. */
export interface Sighting {
  notice: RemovalNotice
  /** Undefined if it came through a relay. */
  address: string | undefined
  /** It was heard on the local network. Otherwise the address may be that of its router. */
  isLocal: boolean
}

interface Entry {
  notice: RemovalNotice
  deliverFromMs: number
  seen?: { address: string | undefined; isLocal: boolean; sinceMs: number; untilMs: number }
}

/** A node that is removed while it runs gets this long to learn it from the log, hand over its vote and exit. */
const holdMs = 10_000
/** A neighbour announces itself every 20 s. A distant node's pause between dials grows to 5 minutes. */
const visibleMs = { min: 90_000, max: 360_000 }

/** Delivers the notices of removed nodes that appear, remembers where they were seen, and receives this node's own notice. */
export class RemovedNodes implements RemovalNotices {
  readonly #self: PeerKey
  readonly #clock: Pick<Clock, 'monotonicMs'>
  #entries: Map<PeerKey, Entry> | undefined
  #listener: ((text: string) => void) | undefined
  /** The last one that arrived before there was a listener. */
  #early: string | undefined

  constructor(self: PeerKey, clock: Pick<Clock, 'monotonicMs'>) {
    this.#self = self
    this.#clock = clock
  }

  setNotices(notices: readonly RemovalNotice[]): void {
    const known = this.#entries
    const deliverFromMs = this.#clock.monotonicMs() + (known === undefined ? 0 : holdMs)
    this.#entries = new Map(notices.map((notice) => [notice.key, { deliverFromMs, ...known?.get(notice.key), notice }]))
  }

  has(peer: PeerKey): boolean {
    return this.#due(peer) !== undefined
  }

  met(peer: PeerKey, address: string | undefined, isLocal: boolean): string | undefined {
    const entry = this.#due(peer)
    if (entry === undefined) return undefined
    const nowMs = this.#clock.monotonicMs()
    const seen = entry.seen && nowMs < entry.seen.untilMs ? entry.seen : undefined
    if (isLocal || !seen?.isLocal) {
      const sinceMs = seen?.sinceMs ?? nowMs
      const lastsMs = Math.min(visibleMs.max, visibleMs.min + (isLocal ? 0 : nowMs - sinceMs))
      entry.seen = { address: address ?? seen?.address, isLocal, sinceMs, untilMs: nowMs + lastsMs }
    }
    return JSON.stringify(entry.notice)
  }

  get sightings(): Sighting[] {
    const nowMs = this.#clock.monotonicMs()
    return [...(this.#entries?.values() ?? [])].flatMap(({ notice, seen }) =>
      seen && nowMs < seen.untilMs ? [{ notice, address: seen.address, isLocal: seen.isLocal }] : [],
    )
  }

  received(text: string): void {
    if (!text.includes(this.#self)) return
    if (this.#listener === undefined) this.#early = text
    else this.#listener(text)
  }

  /** Calls with each unverified notice that names this node, at once if one has arrived already. */
  onReceived(listener: (text: string) => void): void {
    this.#listener = listener
    if (this.#early !== undefined) listener(this.#early)
    this.#early = undefined
  }

  #due(peer: PeerKey): Entry | undefined {
    const entry = this.#entries?.get(peer)
    return entry && this.#clock.monotonicMs() >= entry.deliverFromMs ? entry : undefined
  }
}
