/** The part "At risk" of `skein health`. It changes no state, and therefore no exit status. Pure. */
import { type RiskFindings, type WarningId, warningKindOf, warningName } from '../../../framework/warning.ts'
import type { ClusterHealth, Risk } from './shared/health.ts'

const maxPerCode = 200

export function withRisks(health: ClusterHealth, found: RiskFindings, accepted: readonly WarningId[]): ClusterHealth {
  const alerted = health.incidents
    .filter(({ code }) => warningKindOf(code)?.part === 'risk')
    .map(
      ({ id, code, subject, title, remedy, acknowledged }): Risk => ({
        id,
        code,
        subject,
        text: title,
        remedy,
        accepted: acknowledged,
      }),
    )
  const acceptedIds = new Set(accepted.map(warningName))
  const computed = found.risks
    .filter(({ repeats }) => !(repeats && alerted.some(({ id }) => id === warningName(repeats))))
    .map(({ code, subject, text, remedy }): Risk => {
      const id = warningName({ code, subject })
      return { id, code, subject, text, remedy, accepted: acceptedIds.has(id) }
    })
  const pendingFirst = (a: Risk, b: Risk): number => Number(a.accepted) - Number(b.accepted)
  const byCode = [...Map.groupBy([...alerted, ...computed].sort(pendingFirst), ({ code }) => code)]
  // The first risk of each code comes first, so that fifty of one kind do not push another kind off the screen.
  const risks = [...byCode.map(([, all]) => all[0]!), ...byCode.flatMap(([, all]) => all.slice(1, maxPerCode))]
  const unlisted = byCode
    .filter(([, all]) => all.length > maxPerCode)
    .map(([code, all]) => `only ${maxPerCode} of ${all.length} risks with the code ${code} are listed`)
  return {
    ...health,
    risks: risks.sort(pendingFirst),
    unknown: [...health.unknown, ...(found.unknown ?? []), ...unlisted],
  }
}
