import { isEdgeNode } from '../../../../api/object/edge-node.ts'
import { boundSiteOf } from '../../../../api/object/site.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import { nameOf } from '../../../control/object/meta.ts'
import type { RiskFindings } from '../../../framework/warning.ts'
import { siteNamed } from './admin.ts'
import { serverRisks, zoneRisks } from './check/concentration.ts'
import type { ClusterFacts } from './check/facts.ts'
import type { SiteReport, StandbyGap } from './check/finding.ts'
import { isReady } from './check/readiness.ts'
import { checkSite } from './check/report.ts'
import { singleVoter, siteRisks } from './check/risks.ts'
import { serversOf } from './check/scenario.ts'
import { standbyGaps, yieldGap } from './check/standby.ts'
import { readFacts, type Sources, withResponses } from './read-facts.ts'
import type { SiteSummary } from './summary.ts'

/** A check reads all pods, and every user of a namespace can request one. */
const namespaceChecks = new Semaphore(1)

/** Checks one site or all. */
export async function runCheck(
  sources: Sources,
  { name, namespace }: { name?: string; namespace?: string },
): Promise<SiteReport[]> {
  const check = async (): Promise<SiteReport[]> => {
    const { facts, summaries } = await readFacts(sources, { namespace })
    return checkSites(sources, facts, name === undefined ? summaries : [siteNamed(summaries, name)])
  }
  return namespace === undefined ? check() : namespaceChecks.run(check)
}

/** For `skein health`: the same check for bound namespaces, and for all others only what depends on one server or zone. */
export async function findRisks(sources: Sources, hasQuorum: boolean): Promise<RiskFindings> {
  if (!hasQuorum) return { risks: [], unknown: ['the protection of sites cannot be checked without quorum'] }
  const { facts, summaries } = await readFacts(sources, {})
  const bound = new Set(facts.namespaces.values().map((namespace) => boundSiteOf(namespace)))
  const sites = summaries.filter(({ name, nodes }) => bound.has(name) && nodes.length > 0)
  const reachable = sites.filter(({ nodes }) => nodes.some(({ ready }) => ready))
  const siteLogs = new Map(facts.siteLogs)
  const reports = await checkSites(sources, { ...facts, onlyBound: true }, reachable, siteLogs)
  const risks = reports.flatMap((report) => siteRisks(report, serversOf(report.site, facts).every(isReady)))
  risks.push(...serverRisks(facts), ...zoneRisks({ ...facts, siteLogs }))
  const peers = facts.nodes.filter((node) => !isEdgeNode(node) && isReady(node))
  if (facts.voters.length === 1 && peers.length > 1) risks.push(singleVoter(facts.voters[0]!))
  const unchecked = sites
    .filter((site) => !reachable.includes(site))
    .map(({ name }) => name)
    .join(', ')
  return {
    risks,
    unknown: unchecked ? [`the protection of ${unchecked} cannot be checked, because no node there is ready`] : [],
  }
}

/** @param siteLogs receives the logs that the sites report */
function checkSites(
  sources: Sources,
  facts: ClusterFacts,
  sites: SiteSummary[],
  siteLogs = new Map(facts.siteLogs),
): Promise<SiteReport[]> {
  const [requests, cpu] = [new Semaphore(32), new Semaphore(1)]
  async function check(site: SiteSummary): Promise<SiteReport> {
    const complete = await withResponses(sources, facts, site.name)
    for (const entry of complete.siteLogs) siteLogs.set(...entry)
    return cpu.run(async () => {
      // Many sites must not block the node's event loop.
      await new Promise((resolve) => setImmediate(resolve))
      return checkSite(site, complete)
    })
  }
  return Promise.all(sites.map((site) => requests.run(() => check(site))))
}

/** For the warning. Leaves out what follows from an absent server or a cut, because those are incidents already. */
export async function ownGaps(sources: Sources, site: string, self: string, isCut: boolean): Promise<StandbyGap[]> {
  const { facts } = await readFacts(sources, { site })
  if (!serversOf(site, facts).every(isReady)) return []
  const gaps = standbyGaps(site, await withResponses(sources, facts, site)) ?? []
  return gaps.filter(({ node, code }) => node === self && !(isCut && code === 'vote-unavailable'))
}

/** Why the other servers could not take over from one that asks to yield. */
export async function takeoverObstacle(
  sources: Sources,
  site: string,
  faulty: string,
  hasFailedDisk: boolean,
): Promise<string | undefined> {
  const { facts } = await readFacts(sources, { site })
  const others = facts.nodes.filter((node) => nameOf(node) !== faulty)
  const responses = await withResponses(sources, { ...facts, nodes: others }, site)
  const gap = yieldGap(site, faulty, { ...responses, nodes: facts.nodes }, hasFailedDisk)
  return gap && `${gap.subject}: ${gap.text}`
}
