/** Divides servers and workloads into sites, and judges each site. Pure. */
import { siteLabel } from '../../../../../../api/object/site.ts'
import type { ClusterHealth, Incident, SiteHealth } from '../../../cluster-health/shared/health.ts'
import type { Server } from '../../model/server.ts'
import { byName, rolloutInSite } from '../../model/site.ts'
import { podSpecOf } from '../../model/workload.ts'
import type { Workload } from '../cluster/workloads.ts'

export interface Site {
  /** Empty for the servers whose site is not known yet. */
  name: string
  state: SiteHealth['state']
  servers: Server[]
  workloads: Workload[]
}

/** The most severe first. */
export const siteTones = {
  'cut-off': 'bad',
  critical: 'bad',
  unknown: 'quiet',
  warning: 'warn',
  healthy: 'good',
} as const
const rankOf = ({ state }: Site): number => Object.keys(siteTones).indexOf(state)

export const isHealthy = ({ rollout }: Workload): boolean =>
  !['down', 'short', 'stuck', 'failed'].includes(rollout.state)

/** A workload belongs to the sites of its pods. A workload that selects a site belongs there even without pods. */
function sharesOf(workload: Workload, siteByNode: Map<unknown, string>): (Workload & { site?: string })[] {
  const selected = podSpecOf(workload.object)?.nodeSelector?.[siteLabel]
  if (selected) return [{ ...workload, site: selected }]
  const active = workload.pods.filter(({ cells }) => !['Completed', 'Evicted'].includes(cells.Status ?? ''))
  return [...Map.groupBy(active, ({ cells }) => siteByNode.get(cells.Node))].map(([site, pods]) => {
    const cells = pods.map((pod) => pod.cells)
    return { ...workload, site, pods, rollout: rolloutInSite(workload.rollout, cells) }
  })
}

/** The pods of a site that is cut off may well be running. */
const asUnknown = (workload: Workload): Workload => ({
  ...workload,
  rollout: { state: 'unknown', wanted: 0, ready: 0, updated: 0 },
})

/** Servers and workloads are watched, so they can make the last reported state worse. */
function stateOf(servers: Server[], workloads: Workload[], reported: Site['state'] = 'unknown'): Site['state'] {
  const has = (wanted: Server['state']): boolean => servers.some(({ state }) => state === wanted)
  if (has('cut-off')) return 'cut-off'
  if (has('down')) return 'critical'
  return reported === 'healthy' && (has('notReady') || !workloads.every(isHealthy)) ? 'warning' : reported
}

/** Sites with problems come first. An only site stands for the whole cluster. */
export function sitesOf(allServers: Server[], allWorkloads: Workload[], health?: ClusterHealth): Site[] {
  const siteByNode = new Map(allServers.map(({ key, site }) => [key, site]))
  const shares = allWorkloads.flatMap((workload) => sharesOf(workload, siteByNode))
  const groups = Map.groupBy(allServers, ({ site }) => site)
  return [...groups]
    .map(([name, servers]): Site => {
      const workloads = groups.size === 1 ? allWorkloads : shares.filter(({ site }) => site === name)
      const reported = groups.size === 1 ? health : health?.sites.find((site) => site.name === name)
      const state = stateOf(servers, workloads, reported?.state)
      return { name, servers, state, workloads: state === 'cut-off' ? workloads.map(asUnknown) : workloads }
    })
    .sort((a, b) => rankOf(a) - rankOf(b) || byName(a.name, b.name))
}

/** An incident about a workload names no site. It affects the sites in which that workload is unhealthy. */
export function affects({ sites, subject }: Incident, { name, workloads }: Site): boolean {
  const subjectOf = ({ kind, object: { metadata } }: Workload): string =>
    `${metadata.namespace}/${kind.kind.toLowerCase()}/${metadata.name}`
  return sites.includes(name) || workloads.some((one) => !isHealthy(one) && subjectOf(one) === subject)
}
