/** Keeps the warnings of one namespace from displacing others in the status, alerts and metrics. Pure. */
import type { NodeWarning } from './status.ts'
import type { Warning } from './warning.ts'
import { moreInNamespace } from './warnings.ts'

const maxPerNamespace = 10

type Marked = Warning & Partial<NodeWarning>

const isUrgent = ({ severity, loss }: Marked): boolean => severity === 'critical' || loss !== undefined
const bySeverity = (a: Marked, b: Marked): number => Number(isUrgent(b)) - Number(isUrgent(a))
/** Acknowledging a warning frees its place in the share. */
const urgency = (a: Marked, b: Marked): number =>
  Number(a.acknowledged ?? 0) - Number(b.acknowledged ?? 0) || bySeverity(a, b)

/**
 * Critical warnings and losses come first. Among equals, those without a namespace lead, and then the namespaces
 * take turns. `counts` has a warning for each namespace that exceeds its share.
 */
export function withinShares<One extends Marked>(all: readonly One[]): { listed: One[]; counts: NodeWarning[] } {
  const groups = [...Map.groupBy(all.toSorted(urgency), ({ namespace }) => namespace)]
  const turns = groups.flatMap(([namespace, own]) =>
    (namespace ? own.slice(0, maxPerNamespace) : own).map((one, index) => ({ one, turn: namespace ? index : -1 })),
  )
  const counts = groups.flatMap(([namespace, own]) => {
    const rest = own.slice(maxPerNamespace)
    if (!namespace || rest.length === 0) return []
    return { ...moreInNamespace(namespace, rest.length), acknowledged: rest.every(({ acknowledged }) => acknowledged) }
  })
  return { listed: turns.sort((a, b) => bySeverity(a.one, b.one) || a.turn - b.turn).map(({ one }) => one), counts }
}

/** The listed warnings, followed by the counts of the rest. */
export function listedAndCounted<One extends Marked>(all: readonly One[]): (One | NodeWarning)[] {
  const { listed, counts } = withinShares(all)
  return [...listed, ...counts]
}
