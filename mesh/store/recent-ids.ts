import type { Committed, StoreError, Transaction } from './store.ts'

export type Outcome = { committed: Committed } | { refused: StoreError }

type Id = Transaction['id']

/** How many applied ids are remembered. A transaction is never sent again after this many others. */
export const maxRecentIds = 8192

interface Origin {
  name: string
  /** In the ring, by counter. */
  places: Map<number, number>
}

/**
 * The outcomes of the newest transactions, so that one that is sent twice is done once. A ring of numbers: objects would outlive a load,
 * and each keep a block of the heap from being given back.
 */
export class RecentIds {
  readonly #origins = new Map<string, Origin>()
  readonly #originAt: Origin[] = []
  readonly #counters = new Float64Array(maxRecentIds)
  readonly #revisions = new Float64Array(maxRecentIds)
  readonly #timesMs = new Float64Array(maxRecentIds)
  /** By place. */
  readonly #refusals = new Map<number, StoreError>()
  #next = 0

  get({ origin, counter }: Id): Outcome | undefined {
    const place = this.#origins.get(origin)?.places.get(counter)
    if (place === undefined) return undefined
    const refused = this.#refusals.get(place)
    return refused ? { refused } : { committed: { revision: this.#revisions[place]!, timeMs: this.#timesMs[place]! } }
  }

  /** Of an id that is not here. */
  add({ origin: name, counter }: Id, outcome: Outcome): void {
    const place = this.#next
    this.#next = (place + 1) % maxRecentIds
    this.#forget(place)
    let origin = this.#origins.get(name)
    if (origin === undefined) {
      origin = { name, places: new Map() }
      this.#origins.set(name, origin)
    }
    origin.places.set(counter, place)
    this.#originAt[place] = origin
    this.#counters[place] = counter
    if ('refused' in outcome) this.#refusals.set(place, outcome.refused)
    else {
      this.#revisions[place] = outcome.committed.revision
      this.#timesMs[place] = outcome.committed.timeMs
    }
  }

  #forget(place: number): void {
    const origin = this.#originAt[place]
    if (origin === undefined) return
    origin.places.delete(this.#counters[place]!)
    if (origin.places.size === 0) this.#origins.delete(origin.name)
    this.#refusals.delete(place)
  }
}
