/**
 * A fixed number of slots (connections, sessions) that no owner can keep from the others. An owner has at most
 * `maxPerOwner`. When all slots are taken, a newcomer gets one from the owner that holds the most.
 */
export class FairSlots<Item> {
  /** Each owner's items, oldest first. */
  readonly #byOwner = new Map<string, Set<Item>>()
  readonly #owners = new Map<Item, string>()

  /** `isIdle`: the item may be evicted for a new one of the same owner. */
  constructor(
    private readonly max: number,
    private readonly maxPerOwner: number,
    private readonly isIdle: (item: Item) => boolean,
  ) {}

  get size(): number {
    return this.#owners.size
  }

  has(item: Item): boolean {
    return this.#owners.has(item)
  }

  items(): Iterable<Item> {
    return this.#owners.keys()
  }

  /** Frees a slot for this owner, if necessary by calling `evict` for one item. False: the owner is refused. */
  makeRoom(owner: string, evict: (item: Item) => void): boolean {
    const own = this.#byOwner.get(owner) ?? new Set<Item>()
    if (own.size < this.maxPerOwner && this.size < this.max) return true
    let largest = own
    if (own.size < this.maxPerOwner) {
      for (const other of this.#byOwner.values()) {
        if (other.size > largest.size && other.size > own.size + 1) largest = other
      }
    }
    const evicted = this.#oldestIdle(largest) ?? (largest === own ? undefined : largest.values().next().value)
    if (evicted === undefined) return false
    this.delete(evicted)
    evict(evicted)
    return true
  }

  /** Call `makeRoom` first. */
  add(owner: string, item: Item): void {
    this.#owners.set(item, owner)
    this.#byOwner.set(owner, (this.#byOwner.get(owner) ?? new Set<Item>()).add(item))
  }

  delete(item: Item): void {
    const owner = this.#owners.get(item)
    if (owner === undefined) return
    this.#owners.delete(item)
    const own = this.#byOwner.get(owner)!
    own.delete(item)
    if (own.size === 0) this.#byOwner.delete(owner)
  }

  #oldestIdle(items: Set<Item>): Item | undefined {
    for (const item of items) if (this.isIdle(item)) return item
    return undefined
  }
}
