/** The text output of `skein site`. */
import { type ServerState, stateText, statusLines } from '../../../../api/object/health/server-state.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { SiteDetails, SiteList } from './rpc.ts'
import { readyText, type SiteSummary, voterCount } from './summary.ts'

const phaseWords: Partial<Record<ServerState, string>> = { 'cut-off': 'CutOff', lost: 'Lost', unknown: 'Unknown' }

function phaseText({ phase, status, nodes }: SiteSummary): string {
  if (status === undefined) return phase
  const isReady = phase === 'Ready' && nodes.every((node) => node.status?.state === 'up')
  return phaseWords[status.state] ?? (isReady ? 'Ready' : 'Degraded')
}

/** Scripts read the tables, so a pipe gets no notes. */
function statusNotes(sites: readonly SiteSummary[], isTerminal: boolean): string {
  const lines = sites.flatMap(({ nodes }) => nodes.flatMap(({ name, status }) => statusLines(name, status)))
  return isTerminal && lines.length > 0 ? `\n\n${lines.join('\n')}` : ''
}

const staleNote = (isCurrent: boolean): string =>
  isCurrent ? '' : '\n\nThis node has no quorum. This is the last state that it knows.'

export function listText({ sites, current }: SiteList, isTerminal = false): string {
  if (sites.length === 0) return 'no sites yet: they are found once the cluster has a leader'
  const rows = sites.map((site) => {
    const nodes = site.nodes.map(({ name }) => name).join(', ') || '-'
    return [site.name, phaseText(site), readyText(site), String(voterCount(site)), site.home ? 'yes' : '-', nodes]
  })
  return (
    tableText(['SITE', 'STATUS', 'READY', 'VOTERS', 'HOME', 'NODES'], rows) +
    statusNotes(sites, isTerminal) +
    staleNote(current)
  )
}

export function detailsText(site: SiteDetails & Pick<SiteList, 'current'>, isTerminal: boolean): string {
  const pairs = (map: object): string =>
    Object.entries(map)
      .map((pair) => pair.join('='))
      .join(', ') || '-'
  const fields = [
    ['Status:', phaseText(site)],
    ['Home:', site.home ? 'yes' : 'no'],
    ['Lost after:', site.lostAfter],
    ['ARP targets:', site.arpTargets.join(', ') || '-'],
    ['Namespaces:', site.namespaces.join(', ') || '-'],
    ['Labels:', pairs(site.labels)],
    ['Values:', pairs(site.values)],
  ]
  const nodes = site.nodes.map(({ name, ready, voter, verdict, status }) => [
    name,
    // A pipe gets the verdict, as scripts expect.
    (isTerminal && status && status.state !== 'up' ? stateText(status.state) : verdict) ??
      (ready ? 'ready' : 'not ready'),
    voter ? 'voter' : 'learner',
  ])
  const tables = [tableText(['Site:', site.name], fields), tableText(['NODE', 'STATUS', 'ROLE'], nodes)]
  const settings = site.settings.map((one) => [one.setting, one.site, one.value ?? '-', one.object])
  if (settings.length > 0) tables.push(tableText(['SETTING', 'SITE', 'VALUE', 'OBJECT'], settings))
  return tables.join('\n\n') + statusNotes([site], isTerminal) + staleNote(site.current)
}
