/** Divides servers and workloads into sites. A site's state is the one that health reports. Pure. */
import { siteLabel } from '../../../../../../api/object/site.ts'
import type { ClusterHealth, Incident, SiteHealth } from '../../../cluster-health/shared/health.ts'
import { isOutage } from '../../../cluster-health/shared/rank.ts'
import type { Server } from '../../model/server.ts'
import { byName, rolloutInSite } from '../../model/site.ts'
import { podSpecOf } from '../../model/workload.ts'
import type { Workload } from '../cluster/workloads.ts'

export interface Site {
  /** Empty for the servers whose site is not known yet. */
  name: string
  state: SiteHealth['state'] | 'lost' | 'outage'
  servers: Server[]
  workloads: Workload[]
}

/** The most severe first. */
export const siteTones = {
  lost: 'bad',
  'cut-off': 'bad',
  critical: 'bad',
  outage: 'bad',
  unknown: 'quiet',
  warning: 'warn',
  healthy: 'good',
} as const
const rankOf = ({ state }: Site): number => Object.keys(siteTones).indexOf(state)

export const isHealthy = ({ rollout }: Workload): boolean =>
  !['down', 'short', 'stuck', 'failed'].includes(rollout.state)

/** Changes when health is worth asking again. */
export const unhealthyKey = (workloads: Workload[]): string =>
  workloads.flatMap((one) => (isHealthy(one) ? [] : `${one.object.metadata.uid} ${one.rollout.state}`)).join()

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

/** Sites with problems come first. An only site stands for the whole cluster. */
export function sitesOf(allServers: Server[], allWorkloads: Workload[], health?: ClusterHealth): Site[] {
  const siteByNode = new Map(allServers.map(({ key, site }) => [key, site]))
  const shares = allWorkloads.flatMap((workload) => sharesOf(workload, siteByNode))
  const groups = Map.groupBy(allServers, ({ site }) => site)
  const outages = health?.incidents.filter((one) => isOutage(one) && !one.acknowledged) ?? []
  return [...groups]
    .map(([name, servers]): Site => {
      const workloads = groups.size === 1 ? allWorkloads : shares.filter(({ site }) => site === name)
      const reported = health?.sites.find((site) => site.name === name)
      const state = reported?.status?.state
      if (state === 'cut-off' || state === 'lost') return { name, servers, state, workloads: workloads.map(asUnknown) }
      const site: Site = {
        name,
        servers,
        workloads,
        state: (groups.size === 1 ? health : reported)?.state ?? 'unknown',
      }
      const hasOutage = outages.some((one) => groups.size === 1 || affects(one, site))
      return hasOutage && site.state !== 'critical' ? { ...site, state: 'outage' } : site
    })
    .sort((a, b) => rankOf(a) - rankOf(b) || byName(a.name, b.name))
}

/** An incident about a workload names no site. It affects the sites in which that workload is unhealthy. */
export function affects({ sites, subject }: Incident, { name, workloads }: Site): boolean {
  const subjectOf = ({ kind, object: { metadata } }: Workload): string =>
    `${metadata.namespace}/${kind.kind.toLowerCase()}/${metadata.name}`
  return sites.includes(name) || workloads.some((one) => !isHealthy(one) && subjectOf(one) === subject)
}
