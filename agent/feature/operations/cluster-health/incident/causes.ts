/** Finds the problems that explain other problems. Pure. */

import type { ServerState } from '../../../../../api/object/health/server-state.ts'
import { type WarningId, warningKey, warningName } from '../../../../framework/warning.ts'
import type { Incident } from '../shared/health.ts'
import { faultOf } from './declared.ts'
import { type Isolation, lostHomeAdvice } from './isolation.ts'
import { namesText, type Observation, type Symptom } from './observation.ts'
import { isSilence, statesOf } from './states.ts'

export interface Cause extends Pick<Incident, 'kind' | 'code' | 'subject' | 'title' | 'remedy' | 'nodes'> {
  warningId: WarningId
  /** The nodes whose failure explains other symptoms. */
  failed: string[]
  /** The warnings that are the cause itself. */
  signs: Symptom[]
  /** For a silent server or site. */
  state?: ServerState
}

/** @param failedEarlier nodes that were already unreachable while there was quorum */
export function findCauses(seen: Observation, failedEarlier: readonly string[]): Cause[] {
  const { nodes, symptoms } = seen
  const { servers, sites, isolation } = statesOf(seen, failedEarlier)
  const silent = new Map(symptoms.filter(isSilence).map((one) => [one.id.subject, one]))
  const causes: Cause[] = []
  const add = (cause: Omit<Cause, 'signs'>) => {
    const own = symptoms.filter(({ id }) => warningName(id) === warningName(cause.warningId))
    const remedy = cause.remedy + (cause.state === 'cut-off' ? lostHomeAdvice(seen, cause.failed) : '')
    causes.push({
      ...cause,
      remedy,
      signs: [...new Set([...own, ...cause.failed.flatMap((name) => silent.get(name) ?? [])])],
    })
    for (const name of cause.failed) silent.delete(name)
  }
  if (isolation) add(isolated(seen.observer, isolation))
  for (const [site, members] of Map.groupBy(nodes, ({ site = '' }) => site)) {
    const names = members.map(({ name }) => name)
    const { state } = sites.get(site)!
    const isAway = (state === 'cut-off' || state === 'lost') && !names.includes(seen.observer)
    if (site && isAway && names.length > 1 && names.some((name) => silent.has(name)))
      add(siteCutOff(site, names, state))
  }
  for (const [name, { id }] of silent) {
    const state = servers.get(name)?.state ?? 'unknown'
    const words = nodes.find((one) => one.name === name)?.hasFailedDisk ? failedDisk(name) : wordsFor(name, state)
    add({ ...id, ...words, state, warningId: id, kind: 'node-down', nodes: [name], failed: [name] })
  }
  return [...causes, ...fullDisks(seen)]
}

const failedDisk = (name: string): Pick<Cause, 'title' | 'remedy'> => ({
  title: `${name} has a failed data disk`,
  remedy: `read dmesg on ${name}, and repair or replace the disk. Keep the old disk: it may have data that is not copied yet`,
})

/** A server that may still be running has writes that its copies lack, so only a dead server gets "check its power". */
function wordsFor(name: string, state: ServerState): Pick<Cause, 'title' | 'remedy'> {
  const restart = `run systemctl restart skein on ${name}`
  const ifRunning = `If the server is running, ${restart} rather than power-cycling it`
  switch (state) {
    case 'dead':
      return { title: `${name} is down`, remedy: 'check its power and its network' }
    case 'agent-not-responding':
      return {
        title: `the agent on ${name} is not responding`,
        remedy: `restart the agent: ${restart}. Do not power-cycle the server: its pods may have data that is not copied yet`,
      }
    case 'cut-off':
      return {
        title: `${name} is cut off`,
        remedy: `check the site's internet connection, then whether ${name} is on. ${ifRunning}`,
      }
    case 'lost':
      return { title: `${name} is lost`, remedy: `reconnect ${name}, or remove it with skein node remove ${name}` }
    default:
      return { title: `${name} is unreachable`, remedy: `check whether ${name} is on and connected. ${ifRunning}` }
  }
}

function siteCutOff(site: string, nodes: string[], state: 'cut-off' | 'lost'): Omit<Cause, 'signs'> {
  const warningId = { code: 'site-cut-off', subject: site }
  const title = `the site ${site} (${namesText(nodes.toSorted())}) is ${state === 'lost' ? 'lost' : 'cut off'}`
  const remedy =
    state === 'lost'
      ? 'reconnect the site, or remove its nodes with skein node remove'
      : "check the site's internet connection and power"
  return { ...warningId, warningId, kind: 'site-cut-off', state, title, remedy, nodes, failed: nodes }
}

function isolated(observer: string, { site, inside, beyond }: Isolation): Omit<Cause, 'signs'> {
  const remedy = `check ${site ? "the site's" : 'its network and'} internet connection. If that works, check ${namesText(beyond)}`
  const common = { kind: 'isolated', state: 'cut-off', remedy, nodes: inside, failed: beyond } as const
  if (site) return { ...siteCutOff(site, inside, 'cut-off'), ...common }
  const name = { code: 'node-isolated', subject: '' }
  return {
    ...name,
    ...common,
    warningId: { ...name, node: observer },
    title: `${observer} is cut off from all other nodes`,
  }
}

function fullDisks({ symptoms, acknowledged }: Observation): Cause[] {
  const isSign = ({ warning }: Symptom) => faultOf(warning) === 'disk-full'
  // The incident shows the code that is still to be acknowledged.
  const rank = ({ id }: Symptom) => (acknowledged.has(warningKey(id)) ? 2 : Number(id.code !== 'disk-space-low'))
  const sorted = symptoms.filter(isSign).sort((a, b) => rank(a) - rank(b))
  return [...Map.groupBy(sorted, ({ id }) => id.node!)].map(([node, signs]) => ({
    // The three warnings begin and end at different times.
    warningId: { code: 'disk-space-low', subject: '', node },
    code: signs[0]!.id.code,
    subject: signs[0]!.id.subject,
    kind: 'disk-full',
    title: `the disk of ${node} is nearly full`,
    remedy:
      'free some space. Unused images are safe to remove (see skein images list), but a volume may hold the only copy of its data. Deleted volumes keep their space until skein volumes purge',
    nodes: [node],
    failed: [node],
    signs,
  }))
}
