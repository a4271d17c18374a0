/**
 * Each write adds a unique key to a ConfigMap:
 * - `queue`: main keeps removing the keys, so a write that is merged twice shows twice in the history.
 * - `contested`: the write also sets a field that all writers set, so it may be held in a Conflict.
 * - `new`: the write creates a ConfigMap.
 */
export const targets = ['queue', 'contested', 'new'] as const

export interface Write {
  key: string
  target: (typeof targets)[number]
  outcome: 'acknowledged' | 'refused' | 'unknown'
  isOnBranch: boolean
}

/** The keys that main has. A key is listed once for each occurrence. */
export interface Findings {
  /** Added by an operation in the history. */
  applied: string[]
  /** Added by the site's version in a Conflict. */
  held: string[]
  /** In a ConfigMap now. */
  present: string[]
  /** Seen in the queue, and possibly removed from it. */
  consumed: string[]
}

/** One line for each write that breaks an invariant. */
export function violations(writes: readonly Write[], findings: Findings): string[] {
  return writes.flatMap((write) => {
    const problem = problemOf(write, findings)
    return problem === undefined ? [] : [`${problem}: ${JSON.stringify(write)}`]
  })
}

function problemOf({ key, target, outcome }: Write, findings: Findings): string | undefined {
  const count = (keys: string[]) => keys.filter((other) => other === key).length
  const [applied, held] = [count(findings.applied), count(findings.held)]
  const isInState = findings.present.includes(key) || findings.consumed.includes(key)
  if (applied + held > 1) return 'doubled'
  if (isInState !== (applied === 1)) return 'state and history differ'
  if (outcome === 'acknowledged' && applied + held === 0) return 'lost'
  if (outcome === 'refused' && applied + held > 0) return 'stored although refused'
  if (held > 0 && target !== 'contested') return 'held without a conflict'
}
