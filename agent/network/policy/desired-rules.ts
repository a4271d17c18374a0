/** A set or a map of nftables. */
export interface NamedSet {
  name: string
  /** Its keys, and a map's values, as `typeof` takes them (see `mapDeclarations`): `ip daddr`, `ip daddr : verdict`. */
  type: string
}

/** An element of a set or a map. Set elements have no value. */
export interface Element {
  set: string
  key: string
  value?: string
}

export interface Chain {
  name: string
  rules: string[]
}

/** The steps from one state of the kernel's table to the next. They must be applied in the order of these fields. */
export interface Change {
  addSets: NamedSet[]
  /** Each refers only to earlier ones. */
  addChains: Chain[]
  deleteElements: Element[]
  addElements: Element[]
  deleteChains: string[]
  deleteSets: string[]
}

export type Contents = Pick<Change, 'addSets' | 'addChains' | 'addElements'>

interface Held {
  value?: string
  /** Reference count: two pods can briefly have the same address. */
  uses: number
}

interface KnownSet extends NamedSet {
  elements: Map<string, Held>
  /**
   * The kernel's values for the keys that were modified since the last `takeChange`. Null if the kernel has no such
   * key.
   */
  before: Map<string, string | undefined | null>
}

/**
 * The desired contents of the nftables table, and their difference from the kernel's. Something that is added and
 * removed between two calls of `takeChange` costs nothing. Names must not be reused.
 */
export class DesiredRules {
  readonly #sets = new Map<string, KnownSet>()
  readonly #chains = new Map<string, Chain>()
  readonly #touched = new Set<KnownSet>()
  readonly #newSets = new Set<string>()
  readonly #newChains = new Set<string>()
  readonly #oldSets: string[] = []
  readonly #oldChains: string[] = []

  addSet({ name, type }: NamedSet): void {
    this.#sets.set(name, { name, type, elements: new Map(), before: new Map() })
    this.#newSets.add(name)
  }

  deleteSet(name: string): void {
    this.#touched.delete(this.#sets.get(name)!)
    this.#sets.delete(name)
    if (!this.#newSets.delete(name)) this.#oldSets.push(name)
  }

  addChain(chain: Chain): void {
    this.#chains.set(chain.name, chain)
    this.#newChains.add(chain.name)
  }

  deleteChain(name: string): void {
    this.#chains.delete(name)
    if (!this.#newChains.delete(name)) this.#oldChains.push(name)
  }

  /** Adds a reference to an element. In a map, all references share one value. */
  add(set: string, key: string, value?: string): void {
    const { elements } = this.#touch(set, key)
    elements.set(key, { value, uses: (elements.get(key)?.uses ?? 0) + 1 })
  }

  remove(set: string, key: string): void {
    const { elements } = this.#touch(set, key)
    const held = elements.get(key)!
    if (--held.uses === 0) elements.delete(key)
  }

  /** Returns the changes since the last call. If applying them fails, rebuild the table from `contents`. */
  takeChange(): Change {
    const deleteElements: Element[] = []
    const addElements: Element[] = []
    for (const { name, elements, before } of this.#touched) {
      for (const [key, old] of before) {
        const held = elements.get(key)
        if (held ? held.value === old : old === null) continue
        if (old !== null) deleteElements.push({ set: name, key, value: old })
        if (held) addElements.push({ set: name, key, value: held.value })
      }
      before.clear()
    }
    const change = {
      addSets: [...this.#newSets].map((name) => this.#setOf(name)),
      addChains: [...this.#newChains].map((name) => this.#chains.get(name)!),
      deleteElements,
      addElements,
      deleteChains: this.#oldChains.splice(0),
      deleteSets: this.#oldSets.splice(0),
    }
    this.#touched.clear()
    this.#newSets.clear()
    this.#newChains.clear()
    return change
  }

  /** Everything that the table holds after the changes taken so far. */
  contents(): Contents {
    return {
      addSets: [...this.#sets.keys()].map((name) => this.#setOf(name)),
      addChains: [...this.#chains.values()],
      addElements: [...this.#sets.values()].flatMap(({ name, elements }) =>
        [...elements].map(([key, { value }]) => ({ set: name, key, value })),
      ),
    }
  }

  #setOf(name: string): NamedSet {
    return { name, type: this.#sets.get(name)!.type }
  }

  #touch(name: string, key: string): KnownSet {
    const set = this.#sets.get(name)!
    if (!set.before.has(key)) {
      const held = set.elements.get(key)
      set.before.set(key, held === undefined ? null : held.value)
    }
    this.#touched.add(set)
    return set
  }
}

export const isEmpty = (change: Change): boolean => Object.values(change).every((list: unknown[]) => list.length === 0)
