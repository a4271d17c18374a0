/** The text output of `skein site`. */
import { tableText } from '../../../framework/command/table-text.ts'
import type { SiteDetails, SiteList } from './rpc.ts'
import { readyText, voterCount } from './summary.ts'

/** The words of `skein health`. A pipe gets the verdict itself, as scripts expect. */
const verdictWords = { dead: 'down', 'cut-off': 'cut off', lost: 'lost' }

const staleNote = (isCurrent: boolean): string =>
  isCurrent ? '' : '\n\nThis node has no quorum. This is the last state that it knows.'

export function listText({ sites, current }: SiteList): string {
  if (sites.length === 0) return 'no sites yet: they are found once a node of this release is the leader'
  const rows = sites.map((site) => {
    const nodes = site.nodes.map(({ name }) => name).join(', ') || '-'
    return [site.name, site.phase, readyText(site), String(voterCount(site)), site.home ? 'yes' : '-', nodes]
  })
  return tableText(['SITE', 'STATUS', 'READY', 'VOTERS', 'HOME', 'NODES'], rows) + staleNote(current)
}

export function detailsText(site: SiteDetails & Pick<SiteList, 'current'>, isTerminal: boolean): string {
  const pairs = (map: object): string =>
    Object.entries(map)
      .map((pair) => pair.join('='))
      .join(', ') || '-'
  const fields = [
    ['Status:', site.phase],
    ['Home:', site.home ? 'yes' : 'no'],
    ['Lost after:', site.lostAfter],
    ['ARP targets:', site.witnesses.join(', ') || '-'],
    ['Namespaces:', site.namespaces?.join(', ') || '-'],
    ['Labels:', pairs(site.labels)],
    ['Values:', pairs(site.values)],
  ]
  const nodes = site.nodes.map(({ name, ready, voter, verdict }) => [
    name,
    (verdict && isTerminal ? verdictWords[verdict] : verdict) ?? (ready ? 'ready' : 'not ready'),
    voter ? 'voter' : 'learner',
  ])
  const tables = [tableText(['Site:', site.name], fields), tableText(['NODE', 'STATUS', 'ROLE'], nodes)]
  const settings = site.settings?.map((one) => [one.setting, one.site, one.value ?? '-', one.object]) ?? []
  if (settings.length > 0) tables.push(tableText(['SETTING', 'SITE', 'VALUE', 'OBJECT'], settings))
  return tables.join('\n\n') + staleNote(site.current)
}
