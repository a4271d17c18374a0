/** Keeps the warnings of one namespace from displacing others in the status, alerts and metrics. Pure. */
import type { NodeWarning } from './status.ts'
import type { Warning } from './warning.ts'
import { moreInNamespace } from './warnings.ts'

const maxPerNamespace = 10

type Marked = Warning & Partial<NodeWarning>

const isCritical = ({ severity }: Marked): boolean => severity === 'critical'
/** Acknowledging a warning frees its place in the share. A new loss must be listed to be alerted. */
const urgency = (a: Marked, b: Marked): number =>
  Number(a.acknowledged ?? 0) - Number(b.acknowledged ?? 0) ||
  Number(isCritical(b)) - Number(isCritical(a)) ||
  (b.loss?.until ?? b.loss?.from ?? '').localeCompare(a.loss?.until ?? a.loss?.from ?? '')

/**
 * Critical warnings and each namespace's newest loss come first. Among equals, those without a namespace lead, and then the
 * namespaces take turns. `counts` has a warning for each namespace that exceeds its share.
 * Losses have a separate share, because they accumulate until somebody acknowledges them.
 */
export function withinShares<One extends Marked>(all: readonly One[]): { listed: One[]; counts: NodeWarning[] } {
  const shares = Map.groupBy(all.toSorted(urgency), ({ namespace, loss }) => `${namespace ?? ''} ${loss !== undefined}`)
  const turns = [...shares.values()].flatMap((own) =>
    own.map((one, index) => ({
      one,
      turn: one.namespace ? index : -1,
      isUrgent: isCritical(one) || (one.loss !== undefined && index === 0),
    })),
  )
  const unlisted = turns.filter(({ turn }) => turn >= maxPerNamespace).map(({ one }) => one)
  const counts = [...Map.groupBy(unlisted, ({ namespace }) => namespace!)].map(([namespace, rest]) => ({
    ...moreInNamespace(namespace, rest.length),
    acknowledged: rest.every(({ acknowledged }) => acknowledged),
  }))
  const listed = turns
    .filter(({ turn }) => turn < maxPerNamespace)
    .sort((a, b) => Number(b.isUrgent) - Number(a.isUrgent) || a.turn - b.turn)
  return { listed: listed.map(({ one }) => one), counts }
}

/** The listed warnings, followed by the counts of the rest. */
export function listedAndCounted<One extends Marked>(all: readonly One[]): (One | NodeWarning)[] {
  const { listed, counts } = withinShares(all)
  return [...listed, ...counts]
}
