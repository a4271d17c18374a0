import type { Clock } from '../../../../mesh/clock/clock.ts'
import { msUntilNextInterval } from '../../../../mesh/clock/interval-boundary.ts'
import { anyRole } from '../../../../mesh/link/links.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import { type ComponentSources, networkOptions } from '../../../cluster/component-options.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import { counter, gauge } from '../../../framework/metrics.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import { allRanges } from '../../../network/address/cluster-ranges.ts'
import type { Nftables } from '../../../network/nftables/nftables.ts'
import { trafficTableName } from '../../../network/traffic-tables.ts'
import { trafficWarnings } from './budget.ts'
import type { trafficFlags } from './flags.ts'
import { agentPorts, attachedNetworks } from './host-facts.ts'
import { isSaveDue, lastDays, readLedger, writeLedger } from './ledger.ts'
import { TrafficMeter } from './meter.ts'
import { askMembers, peerTrafficCall } from './peer-rpc.ts'
import { clusterTrafficCall, trafficCall } from './rpc.ts'
import { maxDays, type NodeTraffic, purposes, type Usage } from './usage.ts'

interface Needs extends ComponentSources {
  options: ComponentSources['options'] & ValueOf<typeof trafficFlags>
  mesh: NodeMesh
  cluster: ClusterView
  nftables: Nftables
  tunnelPort(): number | undefined
  attribution: TrafficAttribution
}

/** Each reading starts `nft`. Midnight is a multiple of the interval. */
const readIntervalMs = 10 * 60_000
/** For scrapes and the dashboard. */
const staleMs = 30_000
/** Links that change within this time share one update of the rules. */
const linkDelayMs = 1000

export async function start(node: Needs): Promise<Started> {
  const { mesh, attribution, assignment, directory } = node
  const { links, tunnels } = mesh
  const { clock } = mesh
  const log = node.log.child('traffic')
  const budgetBytes = node.options.trafficBudgetBytes
  const meter = await openMeter(node)
  const save = () => writeLedger(directory.traffic, meter.ledger)
  // The meter keeps the error for whoever asks, and the periodic reading logs it.
  const tryRead = (maxAgeMs?: number) => meter.read(maxAgeMs).catch(() => {})
  const own = async (days: number, maxAgeMs?: number): Promise<NodeTraffic> => {
    await tryRead(maxAgeMs)
    const shown = lastDays(meter.ledger.days, clock.nowMs(), Math.max(1, Math.min(maxDays, days || 1)))
    return { node: assignment.nodeName, days: shown, budgetBytes, error: meter.error }
  }
  const readings = periodicReadings(meter, save, clock, log)
  // The first reading creates the tables, before the first image is pulled.
  await tryRead()
  const unfollowPurpose = attribution.beforePurposeChanges(tryRead)
  peerTrafficCall.serve(tunnels, ({ days }) => own(days))
  const unwatch = node.nftables.onForeignChange((table) => {
    if (table !== trafficTableName(networkOptions(node).instance)) return
    meter.invalidateRules()
    readings.wake()
  })
  const rules = new Reconciler({
    reconcile: () => meter.updateRules(),
    failed: ({ message }) => log.debug('the rules that count traffic were not updated', { error: message }),
    retry: readIntervalMs,
    delaysWakeAfterFailure: true,
    cooldownMs: () => 5 * linkDelayMs,
  })
  const unfollow = links.onChange(() => rules.wakeAfter(linkDelayMs))
  const unfollowRanges = node.ranges.onChange(() => rules.wake())
  const peers = { links, tunnels, members: () => node.cluster.membership.nodes }
  return {
    runnables: [
      { runsOn: 'every-node', reconciler: readings, firstDelayMs: staleMs },
      { runsOn: 'every-node', reconciler: rules, firstDelayMs: 5 * linkDelayMs },
    ],
    async stop() {
      unfollow()
      unfollowRanges()
      unwatch()
      unfollowPurpose()
      await tryRead()
      await save().catch(({ message }) => log.warn('the traffic record was not saved', { error: message }))
    },
    warnings: () => trafficWarnings(lastDays(meter.ledger.days, clock.nowMs(), maxDays), budgetBytes),
    metrics() {
      // A scrape cannot wait for `nft`, so the next one gets this reading.
      void tryRead(staleMs / 3)
      return metricsOf(meter.totals, budgetBytes)
    },
    admin: [
      handle(trafficCall, ({ days, allowsStale }) => own(days, allowsStale ? staleMs : 0)),
      handle(clusterTrafficCall, (request) => askMembers(peers, request, () => own(request.days))),
    ],
  }
}

async function openMeter(node: Needs): Promise<TrafficMeter> {
  const { links, clock } = node.mesh
  const facts = async () => ({
    // Packets between pods are counted once they are wrapped for another site.
    localNetworks: [...allRanges(node.assignment), ...attachedNetworks()],
    podNetwork: node.assignment.clusterCidr,
    secondaryPodNetwork: node.assignment.secondary?.clusterCidr,
    tunnelPort: node.tunnelPort(),
    ...(await agentPorts(links.status(anyRole), node.options.mesh.listen.port)),
  })
  const kernel = { nftables: node.nftables, instance: networkOptions(node).instance }
  const sources = { ...kernel, facts, links, attribution: node.attribution, clock }
  return new TrafficMeter(sources, await readLedger(node.directory.traffic))
}

function periodicReadings(meter: TrafficMeter, save: () => Promise<void>, clock: Clock, log: Logger): Reconciler {
  let saved = { atMs: clock.monotonicMs(), ledger: meter.ledger }
  return new Reconciler({
    async reconcile() {
      await meter.read()
      await meter.updateRules()
      const { ledger } = meter
      if (isSaveDue(saved.ledger, ledger, clock.monotonicMs() - saved.atMs)) {
        // Set first, so that a full disk does not slow down the readings.
        saved = { atMs: clock.monotonicMs(), ledger }
        await save()
      }
      return msUntilNextInterval(clock.nowMs(), readIntervalMs)
    },
    failed: ({ message }) => log.warn('the traffic was not recorded; trying again', { error: message }),
    retry: { firstMs: 60_000, maxMs: 3 * 3600_000 },
    cooldownMs: () => 5000,
  })
}

function metricsOf(totals: Usage, budgetBytes: number | undefined) {
  const sent = "Bytes sent to hosts outside the server's local network, with Ethernet headers."
  const received = "Bytes received from hosts outside the server's local network, with Ethernet headers."
  return [
    ...purposes.map((purpose) =>
      counter('skein_traffic_sent_bytes_total', sent, totals[purpose].sentBytes, { purpose }),
    ),
    ...purposes.map((purpose) =>
      counter('skein_traffic_received_bytes_total', received, totals[purpose].receivedBytes, { purpose }),
    ),
    ...(budgetBytes ? [gauge('skein_traffic_daily_budget_bytes', 'The value of --traffic-budget.', budgetBytes)] : []),
  ]
}
