import type { Revision } from '../../../mesh/store/store.ts'
import type { Item } from './item.ts'
import { resourcePrefix } from './key.ts'

const replaceable = [
  { group: '', resource: 'pods' },
  { group: 'batch', resource: 'jobs' },
].map(resourcePrefix)

/** One change of one object, shared by every watch. */
export interface ResourceEvent {
  type: 'ADDED' | 'MODIFIED' | 'DELETED'
  revision: Revision
  /** The state after; for DELETED the last state, under the deletion's revision. */
  item: Item
  /** The state before; absent for ADDED. */
  previous?: Item
  /** Serialised watch frames by their form, each made once for all its watchers by whoever needs it first. */
  frames?: Map<string, Uint8Array>
}

export interface RingLimits {
  /** Of one ring. */
  maxEvents: number
  /** Of all rings together. */
  maxBytes: number
}

/** However large they are. */
const leastEvents = 16
/** About what an event takes beside its object's bytes. */
const eventBytes = 400
const sizeOf = ({ item }: ResourceEvent) => item.sizeBytes + eventBytes

/**
 * The memory budget that the event rings of all resources share. The largest ring shrinks first, so a busy resource
 * cannot evict the events of a quiet one.
 */
export class RingBudget {
  readonly rings = new Set<EventRing>()
  usedBytes = 0

  constructor(readonly limits: RingLimits) {}

  makeRoom(): void {
    while (this.usedBytes > this.limits.maxBytes) {
      let largest: EventRing | undefined
      // What no ring gives up does not count: else a few huge objects would keep all the others short.
      let spareBytes = 0
      for (const ring of this.rings) {
        spareBytes += ring.spareBytes
        if (ring.spareBytes > (largest?.spareBytes ?? 0)) largest = ring
      }
      if (!largest || spareBytes <= this.limits.maxBytes) return
      largest.shorten()
    }
  }
}

/**
 * Limits of the expired events that a ring keeps. They show that a watch with a selector has missed nothing, so that it
 * can resume without a list.
 */
const keptOld = { events: 64, bytes: 64 * 1024 }
/** Each frame is another copy of its object. A watch that is further behind than this serializes the event again. */
const eventsWithFrames = 512

/** The newest events of a resource, numbered without gap; old ones fall off. A watch is a number into it. */
export class EventRing {
  #events: ResourceEvent[] = []
  #first = 0
  #sizeBytes = 0
  readonly #budget: RingBudget
  /** Everything after this revision is in the ring. */
  completeAfter: Revision

  constructor(completeAfter: Revision, budget: RingBudget) {
    this.completeAfter = completeAfter
    this.#budget = budget
    budget.rings.add(this)
  }

  /** Its size, or nothing if it has no event to spare. */
  get spareBytes(): number {
    return this.#events.length > leastEvents ? this.#sizeBytes : 0
  }

  /** The number the next event will have. */
  get end(): number {
    return this.#first + this.#events.length
  }

  /** A site replaces a pod or Job by another of the same name in one write. Watches see a deletion and an addition. */
  pushWrite(item: Item, previous: Item | undefined): void {
    const { revision, key } = item
    const mayBeReplaced = previous && replaceable.some((prefix) => key.startsWith(prefix))
    const isReplaced = mayBeReplaced && previous.briefMetadata().uid !== item.briefMetadata().uid
    if (isReplaced) this.push({ type: 'DELETED', revision, item: previous.at(revision), previous })
    this.push(
      previous && !isReplaced ? { type: 'MODIFIED', revision, item, previous } : { type: 'ADDED', revision, item },
    )
  }

  push(event: ResourceEvent): void {
    const sent = this.#events.at(-eventsWithFrames)
    if (sent?.frames) sent.frames = undefined
    this.#events.push(event)
    this.#grow(sizeOf(event))
    if (this.#events.length > this.#budget.limits.maxEvents) this.shorten()
    this.#budget.makeRoom()
  }

  /** Drops the oldest quarter. */
  shorten(): void {
    this.#drop(Math.max(1, this.#events.length >> 2))
  }

  /** How many events `forgetUntil` would drop. */
  countOld(revision: Revision): number {
    const expired = (this.sequenceAfter(revision) ?? this.#first) - this.#first
    let count = expired
    for (let keptBytes = 0; count > 0 && expired - count < keptOld.events; count--) {
      keptBytes += sizeOf(this.#events[count - 1]!)
      if (keptBytes > keptOld.bytes) break
    }
    return count
  }

  /** Frees the events up to a revision, which clients can no longer request. */
  forgetUntil(revision: Revision): void {
    const old = this.countOld(revision)
    if (old > 0) this.#drop(old)
    for (const event of this.#events) {
      if (event.revision > revision) break
      event.frames &&= undefined
    }
  }

  /** The event of this number; undefined beyond the end, and when it fell off (see `has`). */
  at(sequence: number): ResourceEvent | undefined {
    return this.#events[sequence - this.#first]
  }

  /** Whether a watch that stands here has lost nothing. */
  has(sequence: number): boolean {
    return sequence >= this.#first
  }

  /** Where a watch stands that has seen everything up to `revision`; undefined when that is too old. */
  sequenceAfter(revision: Revision): number | undefined {
    if (revision < this.completeAfter) return undefined
    let low = 0
    let high = this.#events.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#events[middle]!.revision <= revision) low = middle + 1
      else high = middle
    }
    return this.#first + low
  }

  /** Drops everything: watches that stand before the end get Expired. */
  reset(completeAfter: Revision): void {
    this.#first = this.end + 1
    this.#events = []
    this.#grow(-this.#sizeBytes)
    this.completeAfter = completeAfter
  }

  #grow(bytes: number): void {
    this.#sizeBytes += bytes
    this.#budget.usedBytes += bytes
  }

  #drop(count: number): void {
    const dropped = this.#events.splice(0, count)
    this.#first += dropped.length
    for (const event of dropped) this.#grow(-sizeOf(event))
    this.completeAfter = dropped.at(-1)!.revision
  }
}
