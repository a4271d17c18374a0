/** Judges every view of the status while exactly one fault is active. */
import type { ClusterHealth } from '../../../agent/feature/operations/cluster-health/shared/health.ts'
import { isLasting } from '../repair/lasting-warnings.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import { openAlerts } from './alerts.ts'
import { causeIn, type Diagnosis, type Finding, healthErrors, isAlertOf, type Listed, listErrors } from './diagnosis.ts'
import type { Expected } from './expected.ts'

const patienceMs = 150_000
const ledgerDownMs = 20_000

export interface Verdict {
  finding?: Finding
  /** When `skein health` became right on all observers, and stayed so. */
  rightMs?: number
}

interface View {
  machine: Machine
  diagnosis: Diagnosis
  health: ClusterHealth
}

/** The CronJob writes to the first ledger, so it really fails while that is down. Skein cannot know of this dependency. */
function isExpected(world: World, { states }: Diagnosis, finding: Pick<Finding, 'code' | 'remedy'>): boolean {
  if (finding.code !== 'job-failed' || !world.has('cron')) return isLasting(world, finding)
  const { held, writes } = world.ledgers[0]!
  // An unplugged server still serves the client beside it.
  if ((states?.[held.primary ?? ''] ?? 'up') !== 'up') return true
  return Date.now() - (writes.at(-1)?.acknowledgedMs ?? 0) > ledgerDownMs
}

/** One server of each site. */
export function observersOf({ sites, peers }: World, { seenFrom }: Expected): Machine[] {
  return sites.flatMap((site) => peers.find((one) => one.site === site && one.isOn && seenFrom(one)) ?? [])
}

/** Waits until all views are right at the same time. Otherwise it adds their errors to the round. */
export async function judgeStatus(world: World, expected: Expected): Promise<Verdict> {
  const [startMs, slowness] = [Date.now(), world.realHosts.length > 0 ? 3 : 1]
  const verdict: Verdict = {}
  let errors: string[] = []
  for (let last = ''; Date.now() - startMs < slowness * patienceMs; await world.sleep(slowness * 3000)) {
    const answers = await Promise.all(
      observersOf(world, expected).map(async (machine) => ({
        machine,
        diagnosis: expected.seenFrom(machine)!,
        health: await world.admin.health(machine),
      })),
    )
    const views = answers.filter((one): one is View => one.health !== undefined)
    errors = answers.flatMap(({ machine, diagnosis, health }) =>
      (health
        ? healthErrors(health, diagnosis, (one) => one.code === expected.ignores || isExpected(world, diagnosis, one))
        : ['fails']
      ).map((text) => `health on ${machine.name} ${text}`),
    )
    verdict.finding = views[0] && causeIn(views[0].health, views[0].diagnosis)
    if (views[0]?.diagnosis.isRisk) world.round.risk = verdict.finding?.id
    verdict.rightMs = errors.length === 0 ? (verdict.rightMs ?? Date.now()) : undefined
    if (errors.length === 0 && !expected.skipsAlert) errors = await alertErrors(world, views[0]!)
    if (errors.length === 0) errors = (await Promise.all(views.map((view) => errorsOfLists(world, view)))).flat()
    const text = errors.join('; ') || `every view says: ${verdict.finding!.title}`
    if (text !== last) world.log(`status after ${Math.round((Date.now() - startMs) / 1000)} s: ${text}`)
    if (errors.length === 0) break
    last = text
  }
  world.round.wrongStatus.push(...errors)
  return verdict
}

async function errorsOfLists({ admin }: World, { machine, health: { sites } }: View): Promise<string[]> {
  const nodes = sites.flatMap((site) => site.nodes)
  const nodeList = await admin.json<Listed[]>('skein node list', machine)
  const siteList = await admin.json<{ sites: Listed[] }>('skein site list', machine)
  return [
    ...listErrors(nodes, nodeList).map((text) => `node list on ${machine.name} ${text}`),
    ...listErrors(sites, siteList?.sites).map((text) => `site list on ${machine.name} ${text}`),
  ]
}

async function alertErrors(world: World, { diagnosis, health: { risks = [], losses = [] } }: View): Promise<string[]> {
  const open = await openAlerts(world)
  const found = open.find((alert) => isAlertOf(diagnosis, alert))
  const others = open
    .filter((alert) => alert !== found && alert.sentMs > world.round.startMs)
    .filter(({ code = '', remedy = '' }) => !isExpected(world, diagnosis, { code, remedy }))
    .filter(({ code }) => ![...risks, ...losses].some((one) => one.code === code))
  return [...(found ? [] : ['no alert names the cause']), ...others.map(({ text }) => `another alert is open: ${text}`)]
}
