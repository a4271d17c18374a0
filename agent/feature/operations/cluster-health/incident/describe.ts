/** The texts of an incident. Pure. */
import { warningKindOf, warningName } from '../../../../framework/warning.ts'
import type { Incident } from '../shared/health.ts'
import type { Cause } from './causes.ts'
import { causesOf, faultOf, namedNodes } from './declared.ts'
import { factPlurals } from './impact.ts'
import { namesText, type Symptom } from './observation.ts'

type Description = Omit<Incident, 'acknowledged'>

const roleOf = ({ id }: Symptom) => warningKindOf(id.code)?.asConsequence
const isCritical = ({ warning }: Symptom): boolean => warning.severity === 'critical'
const detailOf = ({ id, warning }: Symptom) => ({ ...id, text: warning.text })
const textOf = ({ id, warning }: Symptom): string => (id.node ? `on ${id.node}: ${warning.text}` : warning.text)

/** One line for each code, the critical ones first. */
function linesOf(consequences: readonly Symptom[]): string[] {
  const sorted = consequences.toSorted((a, b) => Number(isCritical(b)) - Number(isCritical(a)))
  return [...Map.groupBy(sorted, ({ id }) => id.code)].map(([code, alike]) => {
    if (alike.length === 1) return textOf(alike[0]!)
    const plural = warningKindOf(code)?.plural ?? factPlurals[code]
    if (!plural) return `${textOf(alike[0]!)} (and ${alike.length - 1} more)`
    return `${alike.length} ${plural}: ${namesText(alike.map(({ id }) => id.subject))}`
  })
}

export function describe(cause: Cause, consequences: readonly Symptom[]): Description {
  const { kind, code, subject, title, nodes, signs } = cause
  const isRecovering = signs.length === 0
  const isShown = (one: Symptom) => isRecovering || kind === 'disk-full' || roleOf(one) !== 'redundant'
  const lines = linesOf(consequences.filter(isShown))
  if (kind === 'disk-full') lines.unshift(...signs.map(({ warning }) => warning.text))
  if (kind === 'isolated' && !isRecovering) lines.unshift(`it cannot reach ${namesText(cause.failed)}`)
  const place = code === 'site-cut-off' ? `the site ${subject}` : nodes[0]
  return {
    id: warningName(cause.warningId),
    kind,
    code,
    subject,
    nodes,
    severity: !isRecovering || consequences.some(isCritical) ? 'critical' : 'warning',
    state: isRecovering ? 'recovering' : 'open',
    title: isRecovering ? `${place} is recovering` : title,
    remedy: isRecovering ? 'wait a few minutes' : remedyOf(cause, consequences),
    sites: [],
    consequences: lines,
    details: [...signs, ...consequences].map(detailOf),
  }
}

/** The remedies of consequences are left out, except those that end an outage while the cause lasts. */
function remedyOf({ remedy, state, kind }: Cause, consequences: readonly Symptom[]): string {
  // The pods of a server that may be running can still write, so a takeover or promotion would lose data.
  if (kind === 'disk-full' || state === 'agent-not-responding' || state === 'cut-off') return remedy
  const outages = consequences.filter((one) => roleOf(one) === 'with-remedy')
  // No volume fails over until its site has quorum.
  const outage = outages.find(({ warning }) => causesOf(warning).includes('neighbour')) ?? outages[0]
  return outage ? `${remedy}; ${outage.warning.remedy}` : remedy
}

/** An incident whose cause is a single warning. */
export function describeAlone(symptom: Symptom, consequences: readonly Symptom[] = []): Description {
  const { id, warning } = symptom
  const { code, subject, remedy } = warning
  const severity = [symptom, ...consequences].some(isCritical) ? 'critical' : 'warning'
  // If a node is only unreachable from some others, the fault may be at either end.
  const isOfPath = causesOf(warning).includes('named-node') && !faultOf(warning)
  const node = id.node ?? (isOfPath ? undefined : namedNodes(warning)[0])
  return {
    id: warningName(id),
    kind: 'other',
    ...(warningKindOf(code)?.part === 'loss' && { isLoss: true }),
    code,
    subject,
    severity,
    remedy,
    state: 'open',
    title: textOf(symptom),
    nodes: node ? [node] : [],
    sites: [],
    consequences: linesOf(consequences),
    details: [symptom, ...consequences].map(detailOf),
  }
}
