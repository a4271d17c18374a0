/** The history of one node's disk, by which its peers recognize an older copy or a clone. Pure. See ../DESIGN.md. */

/** A point in that history. */
export interface Mark {
  /** Random. A node starts a new history when it has lost or discarded its cluster state. */
  origin: string
  /** Counts the node's starts. Two copies of a disk repeat this number, but not `id`. */
  run: number
  id: string
  /** Counts within one run, while the cluster is being written to. */
  step: number
}

/** The last mark of each of the newest runs, oldest first. */
export type Ancestry = readonly Mark[]

/** What a peer remembers of a node. */
export interface Memory {
  mark: Mark
  /** The origins that the node had before. */
  replaced: string[]
}

const keptRuns = 64
const keptOrigins = 4

export function withNewRun(ancestry: Ancestry, randomId: () => string): Ancestry {
  const last = ancestry.at(-1)
  const mark = { origin: last?.origin ?? randomId(), run: (last?.run ?? 0) + 1, id: randomId(), step: 0 }
  return [...ancestry, mark].slice(-keptRuns)
}

export function withNextStep(ancestry: Ancestry): Ancestry {
  const last = ancestry.at(-1)!
  return [...ancestry.slice(0, -1), { ...last, step: last.step + 1 }]
}

/** `behind`: the peer has seen this node do something that this disk lacks. `new`: the peer knows only an earlier origin. */
export function compare(ancestry: Ancestry, { mark, replaced }: Memory): 'descends' | 'behind' | 'new' {
  const [first] = ancestry
  if (first === undefined) return 'descends'
  if (mark.origin !== first.origin) return replaced.includes(first.origin) ? 'behind' : 'new'
  if (mark.run < first.run) return 'descends'
  return ancestry.some(({ id, step }) => id === mark.id && step >= mark.step) ? 'descends' : 'behind'
}

/** The peer's memory after the node has confirmed that it descends from it. */
export function remember(memory: Memory | undefined, mark: Mark): Memory {
  const replaced = memory?.replaced ?? []
  if (memory === undefined || memory.mark.origin === mark.origin) return { mark, replaced }
  return { mark, replaced: [...replaced, memory.mark.origin].slice(-keptOrigins) }
}

export function isMark(value: unknown): value is Mark {
  const { origin, run, id, step } = Object(value) as Partial<Mark>
  const isId = (text: unknown) => typeof text === 'string' && text.length <= 32
  return isId(origin) && isId(id) && Number.isSafeInteger(run) && Number.isSafeInteger(step)
}
