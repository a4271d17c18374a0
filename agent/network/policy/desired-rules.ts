/** A set or a map of nftables. */
export interface NamedSet {
  name: string
  /** Its keys, and a map's values, as `typeof` takes them (see `mapDeclarations`): `ip daddr`, `ip daddr : verdict`. */
  type: string
}

/** Of a set or a map; sets have no value. */
export interface Element {
  set: string
  key: string
  value?: string
}

export interface Chain {
  name: string
  rules: string[]
}

/** What brings the kernel's table from one state to the next, in the order in which it must be done. */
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
  /** How many need it: two pods may have had the same address for a moment. */
  uses: number
}

interface KnownSet extends NamedSet {
  elements: Map<string, Held>
  /** What the kernel has, of keys that were touched since the last change was taken: null where it has none. */
  before: Map<string, string | undefined | null>
}

/**
 * What the table must hold, and what of that the kernel does not have yet. Whatever is put in and taken out between two
 * changes costs nothing. Names are used once.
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

  /** One more needs the element; of a map it has one value for all. */
  add(set: string, key: string, value?: string): void {
    const { elements } = this.#touch(set, key)
    elements.set(key, { value, uses: (elements.get(key)?.uses ?? 0) + 1 })
  }

  remove(set: string, key: string): void {
    const { elements } = this.#touch(set, key)
    const held = elements.get(key)!
    if (--held.uses === 0) elements.delete(key)
  }

  /** What is to be done since the last call. After a failure to apply it, make the table from `contents` instead. */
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
