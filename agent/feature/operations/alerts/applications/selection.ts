/** Which problems of applications are reported. Pure. */
import { type Warning, warningKey } from '../../../../framework/warning.ts'

export { alertsAnnotation, isMuted } from '../../../../../api/object/health/alerts-opt-out.ts'

const maxPerNamespace = 5

/**
 * At most `max` warnings. Those in `listed` keep their places, because dropping one would resolve its alert.
 * Namespaces take turns at the free places, critical warnings first.
 */
export function limited(found: readonly Warning[], listed: readonly Warning[], max: number): Warning[] {
  const waiting = new Map(found.map((one) => [warningKey(one), one]))
  const kept = listed.flatMap((one) => waiting.get(warningKey(one)) ?? [])
  for (const one of kept) waiting.delete(warningKey(one))
  const added = [...waiting.values()].sort((a, b) => a.severity.localeCompare(b.severity))
  const counts = new Map<string, number>()
  const ranked = [...kept, ...added].map((warning, index) => {
    const namespace = warning.subject.split('/')[0]!
    const count = (counts.get(namespace) ?? 0) + 1
    counts.set(namespace, count)
    return { warning, rank: index < kept.length ? 0 : count }
  })
  return ranked
    .filter(({ rank }) => rank <= maxPerNamespace)
    .sort((a, b) => a.rank - b.rank)
    .slice(0, max)
    .map(({ warning }) => warning)
}
