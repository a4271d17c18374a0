/** A problem and its remedy, for the overview. Pure. */

import { isWorkerDisabled } from '../../../../../../api/object/capabilities.ts'
import type { Incident } from '../../../cluster-health/shared/health.ts'
import type { MeshNode, MeshWarning } from '../../model/protocol.ts'
import { conditionsOf, holds, toneOf } from '../../model/workload.ts'
import type { Row } from '../cluster/collection.ts'
import type { Workload } from '../cluster/workloads.ts'
import { linkTo, linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'

export interface Problem {
  /** `quiet`: an acknowledged warning. */
  tone: 'bad' | 'warn' | 'quiet'
  what: string
  advice: string
  link: string
  /** For a health warning: its code, its severity and the nodes that report it. */
  details?: string
  /** For a workload: `namespace/kind/name`, as in the subject of a warning about it. */
  subject?: string
  /** For a condition of a Node. */
  condition?: { node: string; type: string }
}

const words = texts.problems

/** Lists each problem once. A workload's own entry replaces a lone warning about it, because it links to its pods. */
export function withIncidents(incidents: Incident[], ofObjects: Problem[]): (Incident | Problem)[] {
  const covers = ({ kind, nodes, details }: Incident, { subject, condition }: Problem) => {
    if (condition?.type === 'Ready') return kind !== 'other' && nodes.includes(condition.node)
    if (condition) return details.some((one) => one.node === condition.node && one.subject === condition.type)
    return kind !== 'other' && details.some((one) => one.subject === subject && one.code !== 'workload-moved')
  }
  const rest = ofObjects.filter((problem) => !incidents.some((incident) => covers(incident, problem)))
  return [...incidents.filter((incident) => !rest.some(({ subject }) => subject === incident.subject)), ...rest]
}

/** Leaves out warnings about listed workloads, whose own entries link to their pods. */
export function warningProblems(warnings: MeshWarning[], ofWorkloads: Problem[]): Problem[] {
  const listed = new Set(ofWorkloads.map(({ subject }) => subject))
  return warnings.filter(({ subject }) => !subject || !listed.has(subject)).map(warningProblem)
}

function warningProblem({ text, nodes, severity, acknowledged, code, subject, remedy = '' }: MeshWarning): Problem {
  const details = [
    code && [code, subject].join(' ').trim(),
    code && words.severities[severity],
    acknowledged && words.acknowledged,
    nodes.length > 0 && words.reportedBy(nodes),
  ]
  const tone = acknowledged ? 'quiet' : severity === 'critical' ? 'bad' : 'warn'
  return { tone, what: text, advice: remedy, link: linkTo('alerts'), details: details.filter(Boolean).join(' · ') }
}

export function nodeProblems(members: MeshNode[], nodes: Row[]): Problem[] {
  const silent = members.filter(({ answers }) => !answers).map(({ name }) => name)
  const found: Problem[] = []
  for (const { object } of nodes) {
    const name = object.metadata.name!
    if (silent.includes(name)) continue
    const link = linkToObject('nodes', { name })
    if (!holds(object, 'Ready') && !isWorkerDisabled(object))
      found.push({
        tone: 'bad',
        what: words.notReady(name),
        advice: words.askNode,
        link,
        condition: { node: name, type: 'Ready' },
      })
    for (const { type, status, message = '' } of conditionsOf(object)) {
      const isPressed = type.endsWith('Pressure') && status === 'True'
      if (isPressed)
        found.push({
          tone: 'bad',
          what: `${name}: ${type}`,
          advice: words.pressure(message),
          link,
          condition: { node: name, type },
        })
    }
    if (object.spec?.unschedulable)
      found.push({ tone: 'warn', what: words.cordoned(name), advice: words.uncordon, link })
  }
  return found
}

const statusOf = ({ cells }: Row) => cells.Status ?? ''
const isAiling = (pod: Row) => toneOf(statusOf(pod)) === 'bad' || statusOf(pod) === 'Pending'

/** Advice about a pod, with a link to where the reason can be read. */
function adviceOn(pod: Row): Pick<Problem, 'advice' | 'link'> {
  const status = statusOf(pod)
  const at = (advice: string, ...tab: string[]) => ({
    advice: `${status}: ${advice}`,
    link: linkToObject('pods', pod.object.metadata, ...tab),
  })
  if (status === 'NodeNotReady') return at(words.notReady(pod.cells.Node ?? ''))
  if (status.includes('Image')) return at(words.image)
  if (status.includes('OOM')) return at(words.memory)
  if (status.includes('Config')) return at(words.configuration)
  if (status.includes('CrashLoop') || status === 'Error') return at(words.crash, 'logs')
  return at(status === 'Pending' ? words.pending : words.seeEvents)
}

export function workloadProblems(workloads: Workload[], pods: Row[]): Problem[] {
  const found: Problem[] = []
  for (const { kind, object, rollout, pods: own } of workloads) {
    const { state, ready, wanted } = rollout
    const ailing = own.find(isAiling)
    const isHindered = ailing && ['rolling', 'running', 'paused'].includes(state)
    if (!isHindered && !['down', 'short', 'stuck', 'failed'].includes(state)) continue
    const name = `${kind.kind} ${object.metadata.namespace}/${object.metadata.name}`
    const short = ready < wanted ? words.short(name, ready, wanted) : words.hindered(name)
    found.push({
      subject: `${object.metadata.namespace}/${kind.kind.toLowerCase()}/${object.metadata.name}`,
      tone: ready === 0 ? 'bad' : 'warn',
      what: state === 'failed' ? words.failed(name) : short,
      ...(ailing ? adviceOn(ailing) : { advice: words.seePods, link: linkToObject(kind.id, object.metadata) }),
    })
  }
  const owned = new Set(workloads.flatMap((workload) => workload.pods))
  const others = pods.filter((pod) => !owned.has(pod) && isAiling(pod))
  for (const alike of Map.groupBy(others, statusOf).values()) {
    found.push({ tone: 'warn', what: words.pods(alike[0]!.key, alike.length - 1), ...adviceOn(alike[0]!) })
  }
  return found
}
