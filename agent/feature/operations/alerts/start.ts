import { createInformer } from '../../../../api/client/reflector.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Feature, RunningNode, Started } from '../../../framework/feature.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { volumeMetrics } from '../../../worker/volume/volume-metrics.ts'
import { clusterFacts, type HealthSource, type LocalSigns } from '../cluster-health/index.ts'
import type { AcknowledgeSources } from './acknowledge.ts'
import { acceptedRisksName, acknowledgementsName } from './acknowledgement.ts'
import { AcknowledgementStore } from './acknowledgement-store.ts'
import { diagnosed } from './applications/diagnosed.ts'
import { monitorApplications } from './applications/monitor.ts'
import { currentOutages, whyNotReadyIn } from './applications/outages.ts'
import { PortMonitor } from './applications/port-monitor.ts'
import { PublishedWarnings } from './applications/published.ts'
import { VolumeMonitor } from './applications/volume-monitor.ts'
import type { Notifier } from './notifier.ts'
import { servePeerCalls } from './peer-rpc.ts'
import { targetOf } from './receiver.ts'
import { addReceiver, receiversOf, removeReceiver, unknownReceiver } from './receivers.ts'
import { alertRisks } from './risks.ts'
import {
  acknowledgeCall,
  addReceiverCall,
  listReceiversCall,
  removeReceiverCall,
  testReceiverCall,
  unacknowledgeCall,
} from './rpc.ts'
import { receiverSecrets } from './settings.ts'

interface Needs extends LocalSigns {
  running: RunningNode
  features: readonly Feature[]
  directory: DataDirectory
  assignment: NodeAssignment
  cluster: OpenCluster
  liveKeyring: LiveKeyring
  mesh: Mesh
  localApi: LocalApi
  log: Logger
}

/** Watches applications, sends alerts and keeps acknowledgements. */
export async function start({
  running,
  directory,
  assignment: { clusterName, nodeName, nodeCidr },
  cluster,
  mesh,
  localApi,
  ...node
}: Needs): Promise<Started<{ healthSource: HealthSource; whyNotReady: ReturnType<typeof whyNotReadyIn> }>> {
  const log = node.log.child('notify')
  const client = localApi.client('system:skein:notify')
  const { namespace, type, prefix } = receiverSecrets
  const stored = createInformer(client, secrets, { namespace, fieldSelector: `type=${type}`, log })
  const receivers = () => receiversOf(stored.list()).receivers
  const acknowledgements = new AcknowledgementStore(client, acknowledgementsName, log, () => reconciler.wake())
  const acceptedRisks = new AcknowledgementStore(client, acceptedRisksName, log)
  running.warnings.useAcknowledgements(nodeName, () => acknowledgements.list())
  const applications = new PublishedWarnings(client, log)
  const published = () => {
    const { leader, term } = mesh.consensus.leadership
    return applications.list(leader === null ? undefined : term)
  }
  const volumes = new VolumeMonitor({ client, nodeName, measure: volumeMetrics, log })
  const facts = clusterFacts(localApi.registry.view(), mesh, cluster.membership, node)
  const clusterState = () => ({ view: localApi.registry.view(), nowMs: mesh.consensus.clock.nowMs(), nodeCidr })
  const ports = new PortMonitor({ client, nodeName, state: clusterState, log })
  let opened: Promise<Notifier> | undefined
  const load = async () => {
    // Other nodes report warnings of features that this node has not loaded, and grouping needs their causes.
    await Promise.all(node.features.flatMap(({ warnings }) => warnings?.() ?? []))
    const { Notifier } = await import('./notifier.ts')
    const peers = { links: mesh.links, tunnels: mesh.tunnels, members: () => cluster.membership.members }
    const status = () => running.status()
    return Notifier.open({
      clusterName,
      nodeName,
      peers,
      facts,
      // The heartbeats of a practice cluster would hide an outage of the original.
      receivers: node.liveKeyring.current.operations.isPractice ? () => [] : receivers,
      status,
      published,
      diagnosed: (reports) => diagnosed(reports, nodeName, clusterState()),
      hasLeader: () => mesh.consensus.leadership.leader !== null,
      gone: () => cluster.membership.gone,
      wake: () => reconciler.wake(),
      acknowledgements,
      file: directory.notified,
      clock: mesh.consensus.clock,
      log,
    })
  }
  const open = () => {
    opened ??= load()
    return opened
  }
  servePeerCalls(mesh.tunnels, open)
  const reconciler: Reconciler = new Reconciler({
    async reconcile() {
      // Otherwise an acknowledged warning could be alerted right after a start.
      await acknowledgements.synced()
      await applications.informer.synced()
      return (await open()).round()
    },
    failed: ({ message }) => log.warn('alerts were not evaluated; trying again', { error: message }),
    retry: 60_000,
  })
  stored.addHandler({
    added: () => reconciler.wake(),
    updated: () => reconciler.wake(),
    deleted: ({ metadata }) => void open().then((notifier) => notifier.forget(metadata!.name!.slice(prefix.length))),
  })
  const warnings = async () => [...receiversOf(stored.list()).warnings, ...((await opened)?.warnings ?? [])]
  const sources: AcknowledgeSources = {
    store: acknowledgements,
    acceptedRisks,
    risks: async () => (await running.risks()).risks,
    gather: async () => (await open()).gather(),
    members: () => cluster.membership.members.map(({ name }) => name),
    quorum: async () => (await running.status()).quorum,
    nowMs: () => mesh.consensus.clock.nowMs(),
  }
  const healthSource: HealthSource = {
    facts,
    observe: async () => (await open()).observe(),
    outages: ({ symptoms }) => currentOutages({ ...clusterState(), warnings: symptoms.map(({ warning }) => warning) }),
    open: async () => (await open()).incidents.open,
    acceptedRisks: () => acceptedRisks.list(),
    past: async () => (await open()).incidents.past,
  }
  return {
    gives: { healthSource, whyNotReady: whyNotReadyIn(clusterState) },
    runnables: [
      { runsOn: 'one-node', reconciler, firstDelayMs: 15_000 },
      { runsOn: 'leader', client, log, start: (term) => monitorApplications({ ...term, nowMs: sources.nowMs, log }) },
    ],
    async stop() {
      stored.stop()
      acknowledgements.stop()
      acceptedRisks.stop()
      applications.informer.stop()
      await volumes.stop()
      await ports.stop()
      // A message that has just arrived is noted, and not sent again.
      if (opened) await Promise.race([(await opened).sent(), Bun.sleep(2000)])
    },
    warnings: async () => [...(await warnings()), ...published(), ...volumes.warnings, ...ports.warnings],
    risks: () => Promise.all([stored.synced(), acceptedRisks.synced()]).then(() => alertRisks(receivers())),
    admin: [
      handle(acknowledgeCall, async (selector) => (await import('./acknowledge.ts')).acknowledge(sources, selector)),
      handle(unacknowledgeCall, async (selector) =>
        (await import('./acknowledge.ts')).unacknowledge(sources, selector),
      ),
      handle(addReceiverCall, ({ name, settings }) => addReceiver(client, name, settings)),
      handle(removeReceiverCall, ({ name }) => removeReceiver(client, stored.list(), name)),
      handle(testReceiverCall, async ({ name }) => {
        if (!receivers().some((receiver) => receiver.name === name)) throw unknownReceiver(name)
        if (node.liveKeyring.current.operations.isPractice) throw new AdminRefusal('a practice cluster sends no alerts')
        return (await open()).test(name)
      }),
      handle(listReceiversCall, async () => {
        const notifier = await open()
        const listed = receivers().map((one) => ({
          name: one.name,
          target: targetOf(one),
          afterMs: one.afterMs,
          told: notifier.openFor(one.name).map(({ text }) => text),
        }))
        return { receivers: listed, problems: (await warnings()).map(({ line }) => line) }
      }),
    ],
  }
}
