import { setAlignedInterval } from '../clock/aligned-interval.ts'
import type { PeerKey } from '../link/links.ts'
import type { DiscoveryCache } from '../swarm/discovery-cache.ts'
import {
  type ExpectedGuest,
  type Exposure,
  type ExposureReason,
  exposureAtStart,
  needsDht,
  needsMappedPort,
  nextExposure,
  type Observation,
} from './exposure.ts'

/** Tokens and profiles expire, and members fall silent, without an event. */
const reviewMs = 15_000

interface Owner {
  observe(): Omit<Observation, 'guests'>
  /** The reasons have changed. */
  changed(): void
}

/** Keeps a node's `Exposure` current, and stores which members are local for the next start. */
export class ExposureWatch {
  readonly #cache: DiscoveryCache
  readonly #guests = new Map<ExpectedGuest, () => boolean>()
  #exposure: Exposure
  #owner: Owner | undefined
  #stopReviews: (() => void) | undefined

  /** @param members those that are stored on disk */
  constructor(cache: DiscoveryCache, members: readonly PeerKey[]) {
    const nowMs = performance.now()
    this.#cache = cache
    this.#exposure = nextExposure(exposureAtStart(cache.local, nowMs), { members, local: new Set(), guests: [] }, nowMs)
  }

  get reasons(): ExposureReason[] {
    return [...this.#exposure.reasons.keys()].sort()
  }

  get needsDht(): boolean {
    return needsDht(this.#exposure)
  }

  get needsMappedPort(): boolean {
    return needsMappedPort(this.#exposure)
  }

  start(owner: Owner): void {
    this.#owner = owner
    this.#stopReviews = setAlignedInterval(() => this.review(), reviewMs)
  }

  stop(): void {
    this.#owner = undefined
    this.#stopReviews?.()
  }

  /** Keeps the node reachable while `isExpected` holds, until the returned function is called. */
  expect(guest: ExpectedGuest, isExpected: () => boolean): () => void {
    this.#guests.set(guest, isExpected)
    this.review()
    return () => this.#guests.delete(guest)
  }

  /** @param coming guests that are about to be expected */
  review(...coming: ExpectedGuest[]): void {
    if (this.#owner === undefined) return
    const before = this.reasons
    const guests = [
      ...coming,
      ...this.#guests.entries().flatMap(([guest, isExpected]) => (isExpected() ? [guest] : [])),
    ]
    this.#exposure = nextExposure(this.#exposure, { ...this.#owner.observe(), guests }, performance.now())
    this.#cache.setLocal({ members: [...this.#exposure.localMs.keys()].sort(), router: this.#exposure.router })
    if (!Bun.deepEquals(before, this.reasons)) this.#owner.changed()
  }
}
