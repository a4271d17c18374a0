import type { Client } from '../../../../api/client/client.ts'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { configmaps, nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { MetricSample } from '../../../../api/server/metrics.ts'
import { msUntilNextInterval } from '../../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { CacheSource } from '../../../framework/lifecycle/first-object.ts'
import { createInformerOnUse } from '../../../framework/lifecycle/informer-on-use.ts'
import { counter, gauge } from '../../../framework/metrics.ts'
import type { Peers } from '../../../framework/peer-rpc.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import type { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import { SitePolicy } from './policy.ts'
import { listCall, setCall } from './rpc.ts'
import { type BandwidthSettings, bandwidthSchema } from './settings.ts'
import { rulesOf, settingsName } from './shared/rules.ts'
import { directions } from './uplink.ts'

interface Needs {
  mesh: Omit<Peers, 'members'> & { nameOf(key: string): string | undefined; clock?: { nowMs(): number } }
  localApi: { client(user: string): Client; registry?: CacheSource }
  attribution: TrafficAttribution
  log: Logger
}

export async function start({ mesh, localApi, attribution: { bulk }, ...node }: Needs): Promise<Started> {
  const log = node.log.child('bandwidth')
  const client = localApi.client('system:skein:bandwidth')
  const selection = { namespace: settingsNamespace, name: settingsName, log }
  const stored = createInformerOnUse(localApi.registry, client, configmaps, selection)
  const nowMs = (): number => mesh.clock?.nowMs() ?? Date.now()
  const rules = () => rulesOf(stored.list()[0]?.data)
  let settings: BandwidthSettings = {}
  /** Watched only once there are settings. */
  let known: Informer<Node> | undefined
  let wasInHours = true
  const policy = new SitePolicy({
    links: mesh.links,
    tunnels: mesh.tunnels,
    settings: () => settings,
    siteOf: (peer) => siteOf(known?.get(mesh.nameOf(peer) ?? '')),
    nowMs,
  })
  const reconcile = async (): Promise<number | undefined> => {
    await stored.synced()
    if (rules().length > 0) known ??= createInformer(client, nodes, { log })
    await known?.synced()
    settings = bandwidthSchema.inspect(stored.list()[0]?.data).values
    if (wasInHours !== policy.isInHours()) {
      wasInHours = !wasInHours
      bulk.hoursChanged()
    }
    return settings.hours?.length ? msUntilNextInterval(nowMs(), 60_000) : undefined
  }
  const failed = ({ message }: Error) => log.warn('the limits were not read; trying again', { error: message })
  const reconciler = new Reconciler({ reconcile, failed, retry: 60_000 })
  const wake = (): void => reconciler.wake()
  stored.addHandler({ added: wake, updated: wake, deleted: wake })
  // The limits must hold before the first image is pulled.
  await reconcile()
  bulk.policy = policy
  return {
    runnables: [{ runsOn: 'every-node', reconciler }],
    async stop() {
      stored.stop()
      known?.stop()
    },
    metrics: () => metricsOf(policy),
    admin: [
      handle(listCall, async () => rules()),
      handle(setCall, async ({ site, ...values }) => (await import('./admin.ts')).setRules(client, site, values)),
    ],
  }
}

/** An edge node follows the limits, but cannot change them. */
export async function startOnEdge(
  node: Omit<Needs, 'localApi'> & { siteClient(user: string): Client; apiReplica: CacheSource },
): Promise<Started> {
  return { ...(await start({ ...node, localApi: { client: node.siteClient, registry: node.apiReplica } })), admin: [] }
}

function metricsOf(policy: SitePolicy): MetricSample[] {
  return [
    gauge('skein_bulk_in_hours', 'Whether background transfers may use the uplink now.', Number(policy.isInHours())),
    ...directions.map((direction) =>
      counter(
        'skein_bulk_bytes_total',
        'Bytes of images, upgrades and backups that crossed the uplink.',
        policy.uplinks[direction].totalBytes,
        { direction },
      ),
    ),
    ...directions.map((direction) =>
      gauge(
        'skein_bulk_limit_bytes_per_second',
        "This node's present limit for bulk transfers, if it has one.",
        policy.uplinks[direction].rate,
        { direction },
      ),
    ),
  ].filter(({ value }) => Number.isFinite(value))
}
