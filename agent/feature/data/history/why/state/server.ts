import type { ServerState } from '../../../../../../api/object/health/server-state.ts'
import { nodes } from '../../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { warningKindOf } from '../../../../../framework/warning.ts'
import type { Incident } from '../../../../operations/cluster-health/index.ts'
import type { Facts, Finding } from './facts.ts'
import { ageText, limited } from './finding.ts'

const predicates: Record<ServerState, string> = {
  up: 'is up',
  starting: 'is starting',
  'agent-not-responding': 'is on, but its agent does not respond',
  dead: 'is dead',
  'cut-off': 'is cut off',
  lost: 'is lost',
  unknown: 'is in an unknown state',
}

/** Whether the stored status of the server's pods may be out of date. Servers within a cut-off site still reach each other. */
export function isSilent(facts: Facts, name: string): boolean {
  const { state } = facts.server(name)
  if (state === 'cut-off' || state === 'unknown') return typeof facts.report(name) !== 'object'
  return state !== 'up' && state !== 'starting'
}

/** A user who may not read the Node learns only that the server of their own pod or volume does not respond. */
export function silentServer(facts: Facts, name: string): Finding {
  const text = `Server ${name} does not respond`
  if (facts.get(nodes, name) === 'hidden')
    return { text, action: 'ask a cluster administrator to run skein health. Do not delete the pod or its PVCs' }
  if (facts.server(name).state === 'up') return { text, action: 'run skein health' }
  const open = facts.incidents().filter((one) => one.state === 'open' && one.nodes.includes(name))
  const [incident] = ['node-down', 'site-cut-off'].flatMap((kind) => open.filter((one) => one.kind === kind))
  const remedy = incident?.kind === 'node-down' ? `for server ${name}, ${incident.remedy}` : incident?.remedy
  return { text: statusText(facts, name), action: remedy ?? 'run skein health before you restart anything' }
}

function statusText(facts: Facts, name: string): string {
  const { state, since, evidence } = facts.server(name)
  return `Server ${name} ${predicates[state]}${since ? ` (for ${ageText(facts, since)})` : ''}: ${evidence}`
}

/** What keeps a server from taking new pods. */
export function serverObstacles(facts: Facts, name: string): Finding[] {
  if (isSilent(facts, name)) return [silentServer(facts, name)]
  const node = facts.get(nodes, name)
  if (typeof node !== 'object') return []
  if (facts.server(name).state === 'starting') return [{ text: statusText(facts, name), action: 'wait' }]
  const found: Finding[] = (node.status?.conditions ?? [])
    .filter(
      ({ type, status }) => status === (type === 'Ready' ? 'False' : /Pressure$|Unavailable$/.test(type) && 'True'),
    )
    .map(({ type, message, reason }) => ({
      text: `Server ${name} ${type === 'Ready' ? 'is not ready' : `has ${type}`}: ${message ?? reason}`,
      action: 'run skein health',
    }))
  if (node.spec?.unschedulable)
    found.push({
      text: `Server ${name} is cordoned`,
      action: `end its maintenance with kubectl uncordon ${name}`,
    })
  return found
}

/** A risk, or the outage of another application on the same server, does not keep a pod from starting. */
export function isServerFault({ kind, code }: Incident): boolean {
  const { signals, isHealthCheck } = warningKindOf(code) ?? {}
  const isOfApplication = signals === 'workload' || signals === 'volume-full'
  return kind !== 'other' || isHealthCheck === true || (signals !== undefined && !isOfApplication)
}

const isDrainOf = ({ code, subject }: Incident, name: string): boolean => code === 'drain-blocked' && subject === name

export function incidentsOn(facts: Facts, name: string, matches: (one: Incident) => boolean = () => true): Finding[] {
  const found = facts
    .incidents()
    .filter((one) => (one.nodes.includes(name) || isDrainOf(one, name)) && !one.acknowledged && matches(one))
  return limited(
    found
      .toSorted((a, b) => Number(isDrainOf(b, name)) - Number(isDrainOf(a, name)))
      .map(({ title, remedy }) => ({ text: `An incident is open: ${title}`, action: remedy })),
    'incidents',
  )
}

export function explainNode(facts: Facts, { metadata }: Node): Finding {
  const name = metadata!.name!
  if (isSilent(facts, name)) return silentServer(facts, name)
  const text = statusText(facts, name)
  return {
    text,
    notes: [...incidentsOn(facts, name), ...serverObstacles(facts, name).filter((one) => one.text !== text)],
  }
}
