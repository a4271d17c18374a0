/** The output of `skein health`. Pure. */
import { printable } from '../../../../mesh/logger/printable.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { warningName } from '../../../framework/warning.ts'
import { namesText } from './incident/observation.ts'
import { addressLines } from './published-addresses.ts'
import {
  brokenOf,
  type ClusterHealth,
  evidenceOf,
  type Incident,
  type Loss,
  type NodeHealth,
  type Risk,
  type SiteHealth,
} from './shared/health.ts'
import { sitesWithOutage } from './shared/rank.ts'
import { withNeeds } from './shared/remedy.ts'

const maxSites = 8
const maxPartLines = 16
const maxPast = 20
const siteOrder: SiteHealth['state'][] = ['cut-off', 'critical', 'unknown', 'warning', 'healthy']

const timeText = (time: string): string => `${time.slice(0, 16).replace('T', ' ')} UTC`
const stateText = (state: string): string => state.replaceAll('-', ' ')
const upText = (nodes: NodeHealth[]): string => `${nodes.filter(({ state }) => state === 'up').length}/${nodes.length}`

function durationText(from: string, to: string): string {
  const minutes = Math.max(1, Math.round((Date.parse(to) - Date.parse(from)) / 60_000))
  if (minutes < 120) return `${minutes}m`
  return minutes < 2880 ? `${Math.floor(minutes / 60)}h` : `${Math.floor(minutes / 1440)}d`
}

/** For a user with a kubeconfig. Root on a server needs no role. */
export function withRoles(health: ClusterHealth): ClusterHealth {
  const named = <Entry extends { remedy: string }>(one: Entry): Entry => ({ ...one, remedy: withNeeds(one.remedy) })
  const { incidents, risks, losses } = health
  return { ...health, incidents: incidents.map(named), risks: risks.map(named), losses: losses.map(named) }
}

export function healthText(health: ClusterHealth, isFull = false): string {
  const { cluster, namespace, node, sites, risks, losses, unknown, hasQuorum } = health
  const nodes = sites.flatMap((site) => site.nodes)
  const voters = `${upText(nodes.filter(({ voter }) => voter))} voters up${hasQuorum ? '' : ', no quorum'}`
  const broken = brokenOf(health).map((one) => incidentLines(one, health, isFull))
  if (health.isRemoved) return broken.flat().map(printable).join('\n')
  return [
    [
      namespace
        ? `namespace ${namespace}: ${headline(health)} (seen from ${node})`
        : `cluster ${cluster}: ${headline(health)} (${upText(nodes)} nodes up, ${voters}; seen from ${node})`,
    ],
    partLines('Broken', broken, isFull),
    partLines(
      'Lost',
      losses.map((one) => entryLines('LOST', one)),
      isFull,
    ),
    riskLines(risks, isFull),
    addressLines(health.addresses ?? [], isFull),
    namespace ? [] : siteLines(health, isFull),
    unknown.map((text) => `Unknown: ${text}`),
  ]
    .filter(({ length }) => length > 0)
    .map((block) => block.map(printable).join('\n'))
    .join('\n\n')
}

const countText = (count: number, one: string, many: string): string[] =>
  count === 0 ? [] : [`${count} ${count === 1 ? one : many}`]

function headline({ state, risks, losses, unknown }: ClusterHealth): string {
  const caveats = [
    ...countText(losses.length, 'loss', 'losses'),
    ...countText(risks.filter(({ accepted }) => !accepted).length, 'risk', 'risks'),
    ...(state === 'healthy' && unknown.length > 0 ? ['not fully checked'] : []),
  ]
  return [state === 'healthy' && caveats.length > 0 ? 'working' : state, ...caveats].join(', ')
}

function partLines(title: string, entries: string[][], isFull: boolean): string[] {
  if (entries.length === 0) return []
  const lines: string[] = []
  for (const [index, own] of entries.entries()) {
    if (!isFull && index > 0 && lines.length + own.length > maxPartLines) {
      lines.push(`... and ${entries.length - index} more: see skein health --all`)
      break
    }
    lines.push(...own)
  }
  return [`${title}:`, ...lines]
}

function entryLines(label: string, { code, subject, text, remedy }: Risk | Loss): string[] {
  return [`${label}: ${text} [${warningName({ code, subject })}]`, `  To do: ${remedy}`]
}

function riskLines(risks: Risk[], isFull: boolean): string[] {
  const shown = risks.filter(({ accepted }) => isFull || !accepted)
  const entries = shown.map((one) => entryLines(one.accepted ? 'accepted' : 'RISK', one))
  const hidden = countText(risks.length - shown.length, 'accepted risk', 'accepted risks')
  return [...partLines('At risk', entries, isFull), ...hidden.map((text) => `${text}: see skein health --all`)]
}

function incidentLines(incident: Incident, health: ClusterHealth, isFull: boolean): string[] {
  const { title, since, severity, acknowledged, consequences, details, remedy, code, subject } = incident
  const age = since ? `, since ${timeText(since)} (${durationText(since, health.time)})` : ''
  const what = since ? title.replace(/\.$/, '') : title
  const head = `${acknowledged ? 'acknowledged' : severity.toUpperCase()}: ${what}${age} [${warningName({ code, subject })}]`
  if (acknowledged && !isFull) return [head]
  const listed =
    isFull && incident.kind !== 'other' ? details.map((one) => `${one.text} [${warningName(one)}]`) : consequences
  const evidence = evidenceOf(incident, health)
  return [
    head,
    ...listed.map((text) => `  - ${text}`),
    ...(evidence ? [`  Evidence: ${evidence}`] : []),
    `  To do: ${remedy}`,
  ]
}

function siteLines({ sites, incidents }: ClusterHealth, isFull: boolean): string[] {
  const down = sitesWithOutage(incidents)
  const placeOf = ({ name, state }: SiteHealth): number =>
    siteOrder.indexOf(state === 'warning' && down.has(name) ? 'critical' : state)
  const sorted = sites.toSorted((a, b) => placeOf(a) - placeOf(b))
  const rest = isFull ? [] : sorted.splice(maxSites)
  const rows = sorted.map(({ name, state: severity, status, nodes }) => {
    const state = status && !['up', 'starting'].includes(status.state) ? status.state : severity
    const names = nodes
      .map((one) => ({ name: one.name, state: one.status?.state ?? one.state }))
      .toSorted((a, b) => Number(a.state === 'up') - Number(b.state === 'up'))
      .map((one) => (one.state === 'up' || one.state === state ? one.name : `${one.name} (${stateText(one.state)})`))
    return [name || '<none>', stateText(state), upText(nodes), namesText(names, isFull ? Infinity : 4)]
  })
  const counts = [...Map.groupBy(rest, ({ state }) => state)].map(([state, all]) => `${all.length} ${stateText(state)}`)
  const table = tableText(['SITE', 'STATE', 'UP', 'NODES'], rows).split('\n')
  return rest.length > 0 ? [...table, `... and ${rest.length} more: ${counts.join(', ')}`] : table
}

export function pastText(incidents: Incident[], isFull = false): string {
  if (incidents.length === 0) return 'no incident was resolved in the last 30 days'
  const shown = isFull ? incidents : incidents.slice(0, maxPast)
  const rows = shown.flatMap(({ since = '', until = '', severity, title, consequences }) => [
    [timeText(since), durationText(since, until), severity, title],
    ...(isFull ? consequences.map((text) => ['', '', '', `- ${text}`]) : []),
  ])
  const table = tableText(['BEGAN', 'LASTED', 'SEVERITY', 'INCIDENT'], rows)
  const hidden = incidents.length - shown.length
  return hidden > 0 ? `${table}\n... and ${hidden} more: add --all` : table
}
