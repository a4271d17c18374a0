/** The texts of an incident. Pure. */
import { warningName } from '../../../../framework/warning.ts'
import type { Incident } from '../shared/health.ts'
import type { Cause } from './causes.ts'
import { namesText, type Symptom } from './observation.ts'

type Description = Omit<Incident, 'acknowledged'>

/** By code: the line for several consequences of that code. */
const plurals: Record<string, string> = {
  'workload-unavailable': 'workloads have no ready pod',
  'workload-degraded': 'workloads lack some pods',
  'workload-cut-off': 'workloads have pods that are cut off',
  'workload-moved': 'workloads moved to other nodes',
  'volume-moved': 'PVCs moved to other nodes',
  'volume-without-copy': 'PVCs lack a copy',
  'volume-primary-dead': 'PVCs are unavailable',
  'volume-mirror-degraded': 'PVCs cannot fail over',
}

/** While the cause lasts, these warnings only repeat it or another consequence. */
const redundant = ['volume-copy-stale', 'pod-to-remote-pod', 'link-unstable', 'node-isolated', 'alert-delivery-failed']

const detailOf = ({ id, warning }: Symptom) => ({ ...id, text: warning.text })
const textOf = ({ id, warning }: Symptom): string => (id.node ? `on ${id.node}: ${warning.text}` : warning.text)

export function describe(cause: Cause, consequences: readonly Symptom[]): Description {
  const { kind, code, subject, title, nodes, signs } = cause
  const isRecovering = signs.length === 0
  const isCritical = ({ warning }: Symptom) => warning.severity === 'critical'
  const shown = consequences
    .filter(({ id }) => isRecovering || !redundant.includes(id.code))
    .sort((a, b) => Number(isCritical(b)) - Number(isCritical(a)))
  const lines = [...Map.groupBy(shown, ({ id }) => id.code)].map(([code, alike]) => {
    if (alike.length === 1) return textOf(alike[0]!)
    if (!plurals[code]) return `${textOf(alike[0]!)} (and ${alike.length - 1} more)`
    return `${alike.length} ${plurals[code]}: ${namesText(alike.map(({ id }) => id.subject))}`
  })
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
function remedyOf({ remedy }: Cause, consequences: readonly Symptom[]): string {
  const outage = consequences.find(({ id }) =>
    ['volume-primary-dead', 'volume-primary-unresponsive', 'volume-mirror-frozen'].includes(id.code),
  )
  return outage ? `${remedy}; ${outage.warning.remedy}` : remedy
}

export function describeAlone(symptom: Symptom): Description {
  const { id, warning } = symptom
  const { code, subject, severity, remedy } = warning
  const aboutNode = ['edge-warnings', 'node-without-runtime', 'member-refused', 'server-yielded', 'server-cannot-yield']
  const node = aboutNode.includes(code) ? subject : id.node
  return {
    id: warningName(id),
    kind: 'other',
    code,
    subject,
    severity,
    remedy,
    state: 'open',
    title: textOf(symptom),
    nodes: node ? [node] : [],
    sites: [],
    consequences: [],
    details: [detailOf(symptom)],
  }
}
