import type { Trouble } from './trouble.ts'

export interface News {
  wrong: Trouble[]
  over: Trouble[]
}

interface Look {
  present: readonly Trouble[]
  /** What the receiver was told is wrong. */
  open: readonly Trouble[]
  /** Members that did not report: of their troubles nobody knows whether they are over. */
  unheard: readonly string[]
  /** Monotonic. */
  nowMs: number
}

/** A receiver that waits no longer than this, the default, is told of a confirmed failure at once. */
const promptMs = 60_000

/** What one receiver has to be told: how the cluster differs from what it knows, once that has lasted. Pure. */
export class Settling {
  #sinceMs = new Map<string, number>()

  /** Undefined while there is nothing to tell. */
  look({ present, open, unheard, nowMs }: Look, afterMs: number): News | undefined {
    const lacks = (troubles: readonly Trouble[], id: string) => !troubles.some((trouble) => trouble.id === id)
    const isKnown = ({ nodes }: Trouble) => nodes.every((node) => !unheard.includes(node))
    const differences = {
      wrong: present.filter(({ id }) => lacks(open, id)),
      over: open.filter((trouble) => lacks(present, trouble.id) && isKnown(trouble)),
    }
    const keys = Object.entries(differences).flatMap(([kind, troubles]) => troubles.map(({ id }) => kind + id))
    this.#sinceMs = new Map(keys.map((key) => [key, this.#sinceMs.get(key) ?? nowMs]))
    const prompt = differences.wrong.filter(({ isConfirmed }) => isConfirmed && afterMs <= promptMs)
    const ageMs = (key: string) =>
      prompt.some(({ id }) => key === `wrong${id}`) ? afterMs : nowMs - this.#sinceMs.get(key)!
    if (!keys.some((key) => ageMs(key) >= afterMs)) return undefined
    // One cause shows here a little later than there: what is half-way goes along, not in a message of its own.
    const ripe = (kind: keyof News) =>
      differences[kind]
        .filter(({ id }) => ageMs(kind + id) >= afterMs / 2)
        .map(({ id, text, nodes }) => ({ id, text, nodes }))
    return { wrong: ripe('wrong'), over: ripe('over') }
  }
}
