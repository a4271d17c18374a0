import type { Alert } from './alert.ts'

export interface AlertChanges {
  wrong: Alert[]
  over: Alert[]
}

interface Look {
  present: readonly Alert[]
  /** What the receiver was told is wrong. */
  open: readonly Alert[]
  /** Members that did not report: of their troubles nobody knows whether they are over. */
  unheard: readonly string[]
  /** Monotonic. */
  nowMs: number
}

/** A receiver that waits no longer than this, the default, is told of a confirmed failure at once. */
const promptMs = 60_000

/** What one receiver has to be told: how the cluster differs from what it knows, once that has lasted. Pure. */
export class Debouncer {
  #sinceMs = new Map<string, number>()

  /** Undefined while there is nothing to tell. */
  look({ present, open, unheard, nowMs }: Look, afterMs: number): AlertChanges | undefined {
    const lacks = (troubles: readonly Alert[], id: string) => !troubles.some((trouble) => trouble.id === id)
    const isKnown = ({ nodes }: Alert) => nodes.every((node) => !unheard.includes(node))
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
    const ripe = (kind: keyof AlertChanges) =>
      differences[kind]
        .filter(({ id }) => ageMs(kind + id) >= afterMs / 2)
        .map(({ id, text, nodes }) => ({ id, text, nodes }))
    return { wrong: ripe('wrong'), over: ripe('over') }
  }
}
