import { EventRecorder } from '../../../../../api/client/event/event-recorder.ts'
import type { Informer } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { configmaps, persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { Membership } from '../../../../../mesh/identity/membership.ts'
import { type AdminHandler, handle } from '../../../../framework/admin-rpc.ts'
import type { Started } from '../../../../framework/feature.ts'
import { createInformerOnUse } from '../../../../framework/lifecycle/informer-on-use.ts'
import type { Peer, Peers } from '../../../../framework/peer-rpc.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import type { TrafficAttribution } from '../../../../framework/traffic-attribution.ts'
import { backupObject, volumeSettingsOf } from '../settings/schema.ts'
import { type LocalVolume, localVolumes } from '../shared/volume.ts'
import { CheckRound } from './check-round.ts'
import type { BackupContext } from './context.ts'
import { type DefaultSelection, watchDefaultSelection } from './default-selection.ts'
import { type DiskContext, type DiskNeeds, diskContext, wasInterrupted } from './disk/context.ts'
import { Sessions } from './edge/sessions.ts'
import { EdgeRound } from './edge-round.ts'
import { lazy } from './job/lazy.ts'
import { progressCall } from './job/peer-rpc.ts'
import { volumeRisks } from './model/risks.ts'
import {
  backUpCall,
  forgetCall,
  listBackupsCall,
  passwordFilesCall,
  planForgetCall,
  planReplaceCall,
  unlockCall,
  verifyCall,
  volumeScheduleCall,
} from './model/rpc.ts'
import { volumeBackupFailed } from './model/warnings.ts'
import { metricsOf, progressOf, warningsOf } from './observation.ts'
import { backUpStream, restoreJob, tenantBackUpStream } from './peer-rpc.ts'
import { Records } from './records.ts'
import { restoreHandlers } from './restore/detached.ts'
import { backupRounds, type LazyEngine, restoreRound } from './rounds.ts'
import { announceStores } from './store/announcement.ts'
import { serveStores } from './store/peer-rpc.ts'

interface Needs extends DiskNeeds, Pick<BackupContext, 'liveKeyring' | 'snapshots' | 'replicatedData'> {
  mesh: Omit<Peers, 'members'> & { consensus: { clock: Clock } }
  cluster: { membership: Record<'members' | 'nodes' | 'awaited', readonly Peer[]> & Pick<Membership, 'onChange'> }
  attribution: TrafficAttribution
  localApi: LocalApi
}

/** Watches the volumes and the settings. Without work it has no timer and sends nothing. */
export async function start(node: Needs): Promise<Started> {
  const log = node.log.child('volume-backups')
  const client = node.localApi.client('system:skein:volume-backups')
  const { namespace, name } = backupObject
  const { registry } = node.localApi
  const stored = createInformerOnUse(registry, client, configmaps, { namespace, name, log })
  const claims = createInformerOnUse(registry, client, persistentvolumeclaims, { log })
  const volumes = createInformerOnUse(registry, client, persistentvolumes, { log })
  const informers = [stored, claims, volumes]
  await Promise.all(informers.map((informer) => informer.synced()))
  const stopping = new AbortController()
  let replicated: Informer<ReplicatedVolume> | undefined
  let byDefault: DefaultSelection | undefined
  let cached: LocalVolume[] | undefined
  const events = new EventRecorder(client, node.mesh.consensus.clock, log)
  const records = new Records(client, () => wake())
  const context: BackupContext = {
    ...diskContext(node, node.mesh.consensus.clock, stopping.signal),
    ...partsOf(node),
    clock: node.mesh.consensus.clock,
    client,
    events,
    records,
    settings: () => volumeSettingsOf(stored.list()[0]?.data),
    volumes: () =>
      (cached ??= localVolumes(
        volumes.list(),
        (key) => claims.get(key),
        (name) => replicated && node.replicatedData.latest(replicated.get(name)),
      ).map((volume) => records.applyTo({ ...volume, ...byDefault?.of(volume) }))),
  }
  const engine = lazy(async () => (await import('./engine.ts')).openEngine(context))
  const [edges, checks] = [new EdgeRound(context, engine), new CheckRound(context, engine)]
  const failed = ({ message }: Error) => log.info('volume backups were not checked; trying again', { error: message })
  const reconcilerOf = (reconcile: () => Requeue | Promise<Requeue>) =>
    new Reconciler({ reconcile, failed, retry: { firstMs: 2000, maxMs: 300_000 } })
  const works = [
    async () => {
      if (wasInterrupted(context)) await engine.open()
      await announceStores(client, context.nodeName, node.snapshots.destinations)
    },
    backupRounds(context, engine, reconcilerOf),
    () => restoreRound(context, engine),
    async () => edges.run(),
    () => checks.run(),
    () => records.flush(context.volumes),
  ]
  const reconcilers = works.map(reconcilerOf)
  const wake = () => {
    cached = undefined
    for (const reconciler of reconcilers) reconciler.wake()
  }
  for (const informer of informers) informer.addHandler({ added: wake, updated: wake, deleted: wake })
  // The ConfigMap does not record when a key has changed, so after a restart only its creation is known.
  let changedMs = 0
  const enabledMs = (): number => changedMs || Date.parse(stored.list()[0]?.metadata?.creationTimestamp ?? '') || 0
  stored.addHandler({
    updated(before, after) {
      if (before.data?.volumes !== after.data?.volumes) changedMs = context.clock.nowMs()
    },
  })
  void node.replicatedData.started.then(() => {
    if (stopping.signal.aborted) return
    byDefault = watchDefaultSelection(client, context.clock, log, wake)
    replicated = createInformer(client, replicatedVolumes, { log })
    replicated.addHandler({ added: wake, updated: wake, deleted: wake })
  })
  node.replicatedData.serveBackups(async (...request) => (await engine.open()).restores.fill(...request))
  stopping.signal.addEventListener('abort', node.snapshots.onStatus(wake))
  stopping.signal.addEventListener('abort', node.attribution.bulk.onHoursChange(wake))
  const unwatchMembers = onJoinOrRemoval(node.cluster.membership, () => {
    // A failed restore may have waited for that node.
    engine.loaded?.restores.jobs.retryNow()
    wake()
  })
  stopping.signal.addEventListener('abort', unwatchMembers)
  wake()
  servePeers(context, engine)
  return {
    // The reconcilers are not runnables, because a running transfer must be aborted before the node waits for it.
    async stop() {
      stopping.abort(new Error('the agent was stopped'))
      for (const part of [...reconcilers, ...informers, replicated, byDefault, events]) void part?.stop()
      await Promise.all([engine.loaded?.backups.jobs.stopped(), engine.loaded?.restores.jobs.stopped()])
    },
    warnings: () => [
      ...warningsOf(context, engine.loaded, enabledMs()),
      ...[...checks.failures].map(([claim, reason]) => volumeBackupFailed(claim, reason)),
    ],
    risks: () => volumeRisks(context.volumes(), context.settings().enabled),
    metrics: () => metricsOf(context, engine.loaded),
    admin: adminHandlers(context, engine),
  }
}

function onJoinOrRemoval(membership: Needs['cluster']['membership'], changed: () => void): () => void {
  const keys = () => [membership.nodes, membership.awaited].map((all) => all.map(({ key }) => key)).join(' ')
  let known = keys()
  return membership.onChange(() => {
    if (known === keys()) return
    known = keys()
    changed()
  })
}

function partsOf(
  node: Needs,
): Omit<BackupContext, keyof DiskContext | 'client' | 'events' | 'records' | 'settings' | 'volumes'> {
  const { mesh, cluster, attribution, liveKeyring, snapshots, replicatedData } = node
  const tunnels = attribution.tunnels(mesh.tunnels, 'backups')
  return {
    liveKeyring,
    snapshots,
    replicatedData,
    peers: { links: mesh.links, tunnels, members: () => cluster.membership.members },
    nodes: () => cluster.membership.nodes,
    isAwaited: (node) => cluster.membership.awaited.some(({ name }) => name === node),
    sessions: new Sessions(tunnels),
    runTransfer: attribution.transfers('backups'),
    isInHours: (site) => attribution.bulk.policy?.isInHours(site) ?? true,
  }
}

const requests = () => import('./requests.ts')
const tenantRequests = () => import('./tenant-requests.ts')
const restoreRequests = () => import('./restore-request.ts')

function servePeers(context: BackupContext, engine: LazyEngine): void {
  const { tunnels } = context.peers
  serveStores(tunnels, async (name) => {
    const store = (await engine.open()).stores.own.find((own) => own.name === name)
    if (!store) throw new Error(`${context.nodeName} does not have this destination`)
    return store
  })
  progressCall.serve(tunnels, async () => progressOf(engine.loaded))
  for (const stream of [backUpStream, tenantBackUpStream])
    stream.serve(tunnels, async function* (claim) {
      const [opened, { backUpHere, volumeOf }] = await Promise.all([engine.open(), requests()])
      for await (const update of backUpHere(opened, volumeOf(context, claim), stream === tenantBackUpStream))
        yield [update]
    })
  restoreJob.serve(tunnels, async function* (request, gone) {
    yield* (await restoreRequests()).restoreHere(await engine.open(), request, gone)
  })
}

function adminHandlers(context: BackupContext, { open }: LazyEngine): AdminHandler[] {
  return [
    handle(volumeScheduleCall, async (changes) =>
      Object.keys(changes).length === 0
        ? { ...context.settings(), problems: [] }
        : (await requests()).changeSettings(await open(), changes),
    ),
    handle(listBackupsCall, async ({ claim, namespace }) =>
      namespace === undefined
        ? (await requests()).list(await open(), claim)
        : (await tenantRequests()).list(await open(), namespace, claim),
    ),
    handle(planForgetCall, async ({ claim, keep }) => (await requests()).planForget(await open(), claim, keep)),
    handle(forgetCall, async ({ claim, keep }) => (await requests()).forget(await open(), claim, keep)),
    handle(backUpCall, async function* ({ claim, namespace }, signal) {
      if (namespace === undefined) yield* (await requests()).backUp(await open(), claim, signal)
      else yield* (await tenantRequests()).backUp(await open(), namespace, claim, signal)
    }),
    handle(planReplaceCall, async (request) => (await restoreRequests()).planReplace(await open(), request)),
    ...restoreHandlers(context.log, async function* (request, signal) {
      yield* (await restoreRequests()).restore(await open(), request, AbortSignal.any([signal, context.signal]))
    }),
    handle(verifyCall, async function* ({ claim }) {
      yield* (await requests()).verify(await open(), claim)
    }),
    handle(passwordFilesCall, async ({ fingerprint }) => (await requests()).passwordFiles(await open(), fingerprint)),
    handle(unlockCall, async ({ passwords }) => (await open()).passwords.add(passwords)),
  ]
}
