import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import { nameOf } from '../../../control/object/meta.ts'
import { siteNamed } from './admin.ts'
import type { SiteReport, StandbyGap } from './check/finding.ts'
import { isReady } from './check/readiness.ts'
import { checkSite } from './check/report.ts'
import { serversOf } from './check/scenario.ts'
import { standbyGaps, yieldGap } from './check/standby.ts'
import { readFacts, type Sources, withResponses } from './read-facts.ts'
import type { SiteSummary } from './summary.ts'

/** Checks one site or all. */
export async function runCheck(
  sources: Sources,
  { name, namespace }: { name?: string; namespace?: string },
): Promise<SiteReport[]> {
  const { facts, summaries } = await readFacts(sources, { namespace })
  const [requests, cpu] = [new Semaphore(32), new Semaphore(1)]
  async function check(site: SiteSummary): Promise<SiteReport> {
    const complete = await withResponses(sources, facts, site.name)
    return cpu.run(async () => {
      // Many sites must not block the node's event loop.
      await new Promise((resolve) => setImmediate(resolve))
      return checkSite(site, complete)
    })
  }
  const sites = name === undefined ? summaries : [siteNamed(summaries, name)]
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
