import { createInformer } from '../../../../api/client/reflector.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { MetricSample } from '../../../../api/server/metrics.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import type { Peer } from '../../../framework/peer-rpc.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { addZone, checkHere, listZones, removeZone } from './admin.ts'
import { checkCall, reportsCall } from './peer-rpc.ts'
import { zoneSecrets } from './plan/settings.ts'
import { addCall, listCall, removeCall } from './rpc.ts'
import { nameStates, type ZoneReport } from './shared/report.ts'
import { noPeerMessage, SitePeers } from './site-peers.ts'
import { SiteZones } from './site-zones.ts'
import { type StoredZone, storedZones } from './stored-zones.ts'
import { nameWarning, zoneWarning } from './warnings.ts'

interface Needs {
  liveKeyring: LiveKeyring
  mesh: Mesh
  cluster: { membership: { members: readonly Peer[] } }
  localApi: LocalApi
  networkAccess: NetworkAccess
  assignment: { nodeName: string }
  log: Logger
}

export async function start({ mesh, localApi, networkAccess: network, ...node }: Needs): Promise<Started> {
  const log = node.log.child('site-dns')
  const client = localApi.client('system:skein:site-dns')
  const members = () => node.cluster.membership.members
  const peers = new SitePeers({ links: mesh.links, tunnels: mesh.tunnels, members }, network, node.assignment.nodeName)
  const stored = createInformer(client, secrets, {
    namespace: settingsNamespace,
    fieldSelector: `type=${zoneSecrets.type}`,
    log,
  })
  const { isPractice } = node.liveKeyring.current.operations
  let zones: StoredZone[] = []
  let running: SiteZones | undefined
  const reconciler = new Reconciler({
    async reconcile() {
      // Two clusters with one owner ID would delete each other's records.
      zones = isPractice ? [] : storedZones(stored.list())
      running ??= new SiteZones({ client, mesh, peers, network, log, nodeChanged: wake })
      await running.update(zones)
      if (zones.length > 0) return
      await running.stop()
      running = undefined
    },
    failed: ({ message }) => log.warn('the DNS zones were not read; trying again', { error: message }),
    retry: 10_000,
  })
  const wake = (): void => reconciler.wake()
  stored.addHandler({ added: wake, updated: wake, deleted: wake })
  const reports = () => running?.reports() ?? []
  const list = async () => listZones(storedZones(stored.list()), peers, reports, isPractice)
  reportsCall.serve(mesh.tunnels, async ({ withNames }) =>
    reports().map((one) => (withNames ? one : { ...one, names: [] })),
  )
  checkCall.serve(mesh.tunnels, async (data) => checkHere(data))
  return {
    runnables: [{ runsOn: 'every-node', reconciler }],
    async stop() {
      stored.stop()
      await running?.stop()
    },
    warnings() {
      if (zones.length === 0) return []
      const sites = peers.bySite()
      const orphans = zones.filter(({ site }) => site !== '*' && sites.size > 0 && !sites.has(site))
      return [
        ...orphans.map(({ zone, site }) => zoneWarning({ zone, site, error: noPeerMessage })),
        ...reports().flatMap(warningsOf),
      ]
    },
    metrics: () => reports().flatMap(metricsOf),
    admin: [
      handle(listCall, list),
      handle(addCall, async ({ skipsCheck, ...given }) => addZone(client, peers, given, skipsCheck)),
      handle(removeCall, async (request) => removeZone(client, request)),
    ],
  }
}

function warningsOf(report: ZoneReport): Warning[] {
  if (report.error) return [zoneWarning(report)]
  const [first, ...others] = report.names.filter(({ state }) => state === 'conflict' || state === 'refused')
  return first ? [nameWarning(report, first, others.length)] : []
}

function metricsOf({ zone, error, names }: ZoneReport): MetricSample[] {
  const byState = Map.groupBy(names, ({ state }) => state)
  return [
    gauge(
      'skein_site_dns_zone_up',
      "Whether this node's last attempt to maintain the DNS zone succeeded.",
      Number(!error),
      { zone },
    ),
    ...nameStates.map((state) =>
      gauge(
        'skein_site_dns_names',
        'Host names in a DNS zone that this node maintains.',
        byState.get(state)?.length ?? 0,
        { zone, state },
      ),
    ),
  ]
}
