/** Finds the problems that explain other problems. Pure. */
import { type WarningId, warningKey, warningName } from '../../../../framework/warning.ts'
import type { Incident } from '../shared/health.ts'
import { type NodeFact, namesText, type Observation, type Symptom } from './observation.ts'

export interface Cause extends Pick<Incident, 'kind' | 'code' | 'subject' | 'title' | 'remedy' | 'nodes'> {
  warningId: WarningId
  /** The nodes whose failure explains other symptoms. */
  failed: string[]
  /** The warnings that are the cause itself. */
  signs: Symptom[]
}

export const isSilence = ({ id }: Symptom): boolean => id.code === 'node-silent' || id.code === 'edge-silent'

/** @param failedEarlier nodes that were already unreachable while there was quorum */
export function findCauses(seen: Observation, failedEarlier: readonly string[]): Cause[] {
  const { nodes, symptoms, hasQuorum } = seen
  const silent = new Map(symptoms.filter(isSilence).map((one) => [one.id.subject, one]))
  // Only a leader finds out whether an edge node is reachable.
  const isUnheard = ({ name, isEdge }: NodeFact) => silent.has(name) || (isEdge && !hasQuorum)
  const causes: Cause[] = []
  const add = (cause: Omit<Cause, 'signs'>) => {
    const own = symptoms.filter(({ id }) => warningName(id) === warningName(cause.warningId))
    causes.push({ ...cause, signs: [...new Set([...own, ...cause.failed.flatMap((name) => silent.get(name) ?? [])])] })
    for (const name of cause.failed) silent.delete(name)
  }
  const isolation = ownIsolation(seen, isUnheard, failedEarlier)
  if (isolation) add(isolation)
  for (const [site, members] of Map.groupBy(nodes, ({ site }) => site)) {
    const names = members.map(({ name }) => name)
    if (site && names.length > 1 && members.every(isUnheard) && names.some((name) => silent.has(name)))
      add(siteCutOff(site, names))
  }
  const ownSite = nodes.find(({ name }) => name === seen.observer)?.site
  const mayBeCutOff = !hasQuorum && nodes.every((node) => node.site === ownSite || isUnheard(node))
  for (const [name, { id }] of silent) {
    const site = nodes.find((node) => node.name === name)?.site
    const isAlone = site !== undefined && nodes.filter((node) => node.site === site).length === 1
    const ownLine =
      mayBeCutOff && ownSite && site !== ownSite ? `the internet connection of the site ${ownSite}, then ` : ''
    const remedy = `check ${ownLine}${ownLine ? `${name}'s` : 'its'} power and its ${isAlone ? 'internet connection' : 'network'}`
    add({ ...id, warningId: id, kind: 'node-down', title: `${name} is down`, remedy, nodes: [name], failed: [name] })
  }
  return [...causes, ...fullDisks(seen)]
}

function siteCutOff(site: string, nodes: string[]): Omit<Cause, 'signs'> {
  const warningId = { code: 'site-cut-off', subject: site }
  const title = `the site ${site} (${namesText(nodes.toSorted())}) is cut off`
  const remedy = "check the site's internet connection and power"
  return { ...warningId, warningId, kind: 'site-cut-off', title, remedy, nodes, failed: nodes }
}

/** If everything else vanishes at once, the likely cause is the observer's own connection. */
function ownIsolation(
  { observer, nodes, hasQuorum }: Observation,
  isUnheard: (node: NodeFact) => boolean,
  failedEarlier: readonly string[],
): Omit<Cause, 'signs'> | undefined {
  const site = nodes.find(({ name }) => name === observer)?.site
  const heard = nodes.filter((node) => !isUnheard(node))
  const isAlone = heard.length === 1
  if (!isAlone && (site === undefined || heard.some((node) => node.site !== site))) return undefined
  // If the quorum is on this side, its leader soon records all the others as gone.
  const isSudden = ({ name, isGone }: NodeFact) => (hasQuorum || !isGone) && !failedEarlier.includes(name)
  const lost = nodes.filter((one) => isUnheard(one) && isSudden(one) && !one.isEdge && (isAlone || one.site !== site))
  if (new Set(lost.map((node) => (node.site && node.site !== site ? node.site : node))).size < (hasQuorum ? 3 : 2))
    return undefined
  const [names, failed] = [heard.map(({ name }) => name), lost.map(({ name }) => name)]
  if (!isAlone) return { ...siteCutOff(site!, names), kind: 'isolated', failed }
  const name = { code: 'node-isolated', subject: '' }
  const title = `${observer} is cut off from all other nodes`
  const remedy = 'check its network, then the power of the other nodes'
  return { ...name, warningId: { ...name, node: observer }, kind: 'isolated', title, remedy, nodes: names, failed }
}

function fullDisks({ symptoms, acknowledged }: Observation): Cause[] {
  const isSign = ({ id: { code, subject } }: Symptom) =>
    ['disk-space-low', 'disk-reserve-released'].includes(code) ||
    (code === 'node-pressure' && subject === 'DiskPressure')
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
    remedy: 'free some space (see skein images list and skein volumes list)',
    nodes: [node],
    failed: [node],
    signs,
  }))
}
