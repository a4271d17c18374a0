import type { SiteSwitch } from '../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { MetricSample } from '../../../../api/server/metrics.ts'
import type { Membership } from '../../../../mesh/identity/membership.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { nodeDetailsCall } from '../../../cluster/rpc.ts'
import { handle, type RequestOf } from '../../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import type { OnLeader } from '../../../framework/runnable.ts'
import type { DeclaredState } from '../../../framework/state/declaration.ts'
import type { SiteLogs } from '../../../framework/state/site-logs.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { HolderReports } from '../../data/volumes/index.ts'
import type { GuardHealth } from '../fencing/index.ts'
import { checkedLogOf, siteVotersCall } from './check/peer-rpc.ts'
import { homeOutlook } from './check/voter-advice.ts'
import { SiteController } from './controller.ts'
import { unprotectedPvcWarnings } from './protect/default-pvcs.ts'
import { planProtectAllCall, planProtectionCall, protectAllCall, protectCall } from './protect/rpc.ts'
import type { Sources } from './read-facts.ts'
import { checkSitesCall, listSitesCall, markLostCall, renameSiteCall, setHomeCall, showSiteCall } from './rpc.ts'
import { SiteSettings } from './site-settings.ts'
import { watchStandby } from './standby/watch.ts'
import { type SiteSummary, voterCount, withStatus } from './summary.ts'
import { siteCutOffWarning, siteLostWarning } from './warnings.ts'

interface Needs {
  mesh: Mesh
  cluster: { membership: Membership }
  declared: DeclaredState
  localApi: LocalApi
  running: RunningNode
  holderReports: HolderReports
  siteLogs: SiteLogs
  guardHealth(): GuardHealth
  siteSwitch: SiteSwitch
  assignment: { nodeName: string }
  log: Logger
}

interface Gives {
  takeoverObstacle(site: string, node: string, hasFailedDisk: boolean): Promise<string | undefined>
}

export async function start({ mesh, localApi, ...node }: Needs): Promise<Started<Gives>> {
  const log = node.log.child('sites')
  const client = localApi.client('system:skein:sites')
  const settings = new SiteSettings(node.declared.siteReferences, localApi.registry.view())
  const { consensus } = mesh
  const { membership } = node.cluster
  const voters = (): string[] => consensus.status.configuration.voters.map((key) => mesh.nameOf(key) ?? key)
  // The planner places this node anew after each change of the members or the voters.
  const onChange = (changed: () => void) => consensus.tree.planner.onChange(changed)
  let controller: SiteController | undefined
  const startOnLeader: OnLeader['start'] = ({ client }) => {
    controller = new SiteController({ client, membership, voters, onChange, log })
    const stop = async (): Promise<void> => {
      await controller?.stop()
      controller = undefined
    }
    return { stop }
  }
  const ownSiteLog = async () => checkedLogOf(node.siteLogs.own, node.guardHealth())
  siteVotersCall.serve(mesh.tunnels, ownSiteLog)
  const sources: Sources = {
    client,
    voters,
    holders: node.holderReports,
    nowMs: () => consensus.clock.nowMs(),
    async siteLogOn(name) {
      const key = membership.nodeNamed(name)?.key
      if (key === undefined) return null
      return key === mesh.links.self ? ownSiteLog() : siteVotersCall.ask(mesh.tunnels, key, {})
    },
  }
  const { siteSwitch, assignment } = node
  const inSite: Sources = { ...sources, client: siteSwitch.client('system:skein:sites') }
  const standby = watchStandby(
    node.siteLogs,
    async (site) => (await import('./run-check.ts')).ownGaps(inSite, site, assignment.nodeName, siteSwitch.isOnBranch),
    log,
  )
  const services = { admin: node.running.admin, log }
  const protection = () => import('./run-protect.ts')
  const admin = () => import('./admin.ts')
  const nodeDetails = () => node.running.admin.call(nodeDetailsCall)
  const protectAll = (dryRun: boolean) => async (request: RequestOf<typeof protectAllCall>) =>
    (await import('./run-protect-all.ts')).protectAll(client, request, dryRun)
  const isCurrent = async (): Promise<boolean> => (await node.running.status()).quorum?.hasQuorum === true
  return {
    gives: {
      takeoverObstacle: async (...request) => (await import('./run-check.ts')).takeoverObstacle(inSite, ...request),
    },
    runnables: [{ runsOn: 'leader', client, log, start: startOnLeader }],
    stop: async () => standby.stop(),
    warnings: () => [
      ...(controller?.summaries.flatMap(warningsOf) ?? []),
      ...(controller?.bindingWarnings ?? []),
      ...(controller ? unprotectedPvcWarnings(localApi.registry.view()) : []),
      ...standby.warnings(),
      ...settings.warnings(),
    ],
    risks: async () => (await import('./run-check.ts')).findRisks(sources, await isCurrent()),
    metrics: () => controller?.summaries.flatMap(metricsOf) ?? [],
    admin: [
      handle(listSitesCall, async () => {
        const details = await nodeDetails()
        const { summaries } = await (await admin()).readSites(client, voters())
        return { sites: summaries.map((one) => withStatus(one, details)), current: await isCurrent() }
      }),
      handle(showSiteCall, async ({ name }) => ({
        ...withStatus(await (await admin()).showSite(client, voters(), name), await nodeDetails()),
        settings: settings.of(name),
        current: await isCurrent(),
      })),
      handle(renameSiteCall, async ({ from, to }) => (await admin()).renameSite(client, settings, from, to)),
      handle(setHomeCall, async ({ name }) => {
        const { setHome, readSites } = await admin()
        await setHome(client, name)
        if (name === undefined) return undefined
        return { outlook: homeOutlook(name, (await readSites(client, [])).nodes, voters()) }
      }),
      handle(markLostCall, async ({ name }) => (await admin()).markLost(client, name)),
      handle(checkSitesCall, async (request) => {
        const { runCheck } = await import('./run-check.ts')
        const [reports, details = []] = await Promise.all([runCheck(sources, request), nodeDetails()])
        return reports.map((report) => {
          const own = details.filter(({ site }) => site === report.site)
          return { ...report, status: own[0]?.siteStatus, nodes: own.map(({ name, status }) => ({ name, status })) }
        })
      }),
      handle(planProtectionCall, async (request) => (await protection()).protect(sources, services, request, true)),
      handle(protectCall, async (request) => (await protection()).protect(sources, services, request, false)),
      handle(planProtectAllCall, protectAll(true)),
      handle(protectAllCall, protectAll(false)),
    ],
  }
}

function warningsOf({ name, phase, nodes }: SiteSummary): Warning[] {
  // For a site of one, the warning about the unreachable node says it all.
  if (nodes.length < 2) return []
  if (phase === 'Lost') return [siteLostWarning(name)]
  return phase === 'CutOff' ? [siteCutOffWarning(name)] : []
}

function metricsOf(summary: SiteSummary): MetricSample[] {
  const { name: site, nodes, phase } = summary
  const ready = nodes.filter((node) => node.ready).length
  const cutOff = Number(phase === 'CutOff' || phase === 'Lost')
  return [
    gauge('skein_site_nodes', 'Nodes of a site. Reported by the leader.', nodes.length, { site }),
    gauge('skein_site_ready_nodes', 'Ready nodes of a site. Reported by the leader.', ready, { site }),
    gauge('skein_site_voters', 'Voters in a site. Reported by the leader.', voterCount(summary), { site }),
    gauge('skein_site_cut_off', 'Whether no node of a site is reachable. Reported by the leader.', cutOff, { site }),
  ]
}
