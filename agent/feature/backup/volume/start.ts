import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../api/object/volume-kind.ts'
import { configmaps, persistentvolumeclaims, persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import type { PodStreams } from '../../../../api/server/pod/pod-streams.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import { type AdminHandler, handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import type { Peer, Peers } from '../../../framework/peer-rpc.ts'
import { Reconciler, type Requeue } from '../../../framework/reconciler.ts'
import type { SettingsData } from '../../../framework/settings.ts'
import type { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import type { VolumeUsers } from '../../../worker/volume-users.ts'
import { type LocalVolume, localVolumes } from '../shared/volume.ts'
import type { BackupContext } from './context.ts'
import type { Engine } from './engine.ts'
import { backUpCall, forgetCall, listBackupsCall, restoreCall, volumeScheduleCall } from './model/rpc.ts'
import { settingsObject, settingsSchema } from './model/settings.ts'
import { metricsOf, progressOf, warningsOf } from './observation.ts'
import { backUpStream, progressCall } from './peer-rpc.ts'
import { backupRound, type LazyEngine, restoreRound } from './rounds.ts'
import { announceStores } from './store/announcement.ts'
import { serveStores } from './store/peer-rpc.ts'

interface Needs extends Pick<BackupContext, 'liveKeyring' | 'payload' | 'snapshots' | 'replicatedData' | 'log'> {
  directory: DataDirectory
  assignment: { nodeName: string }
  mesh: Omit<Peers, 'members'> & { consensus: { clock: Clock } }
  cluster: { membership: Record<'members' | 'nodes', readonly Peer[]> }
  attribution: TrafficAttribution
  localApi: LocalApi
  podStreams: Pick<PodStreams, 'exec'>
  volumeUsers: VolumeUsers
}

/** For post-backup commands. Those that are not done by then run again at the next start. */
const stopTimeoutMs = 3000

/** Watches the volumes and the settings. Without work it has no timer and sends nothing. */
export async function start(node: Needs): Promise<Started> {
  const log = node.log.child('volume-backups')
  const client = node.localApi.client('system:skein:volume-backups')
  const { namespace, name } = settingsObject
  const stored = createInformer(client, configmaps, { namespace, fieldSelector: `metadata.name=${name}`, log })
  const claims = createInformer(client, persistentvolumeclaims, { log })
  const volumes = createInformer(client, persistentvolumes, { log })
  const informers = [stored, claims, volumes]
  await Promise.all(informers.map((informer) => informer.synced()))
  const stopping = new AbortController()
  let replicated: Informer<ReplicatedVolume> | undefined
  let cached: LocalVolume[] | undefined
  const context: BackupContext = {
    ...partsOf(node),
    client,
    log,
    signal: stopping.signal,
    settings: () => settingsSchema.inspect(stored.list()[0]?.data).values,
    volumes: () =>
      (cached ??= localVolumes(
        volumes.list(),
        (key) => claims.get(key),
        (name) => replicated?.get(name),
      )),
  }
  const engine = lazyEngine(context)
  const works: (() => Promise<Requeue>)[] = [
    async () => {
      if ([context.releaseFile, join(context.storage, '.restore')].some(existsSync)) await engine.open()
      await announceStores(client, context.nodeName, node.snapshots.destinations)
    },
    () => backupRound(context, engine),
    () => restoreRound(context, engine),
  ]
  const failed = ({ message }: Error) => log.info('volume backups were not checked; trying again', { error: message })
  const reconcilers = works.map(
    (reconcile) => new Reconciler({ reconcile, failed, retry: { firstMs: 2000, maxMs: 300_000 } }),
  )
  const wake = () => {
    cached = undefined
    for (const reconciler of reconcilers) reconciler.wake()
  }
  for (const informer of informers) informer.addHandler({ added: wake, updated: wake, deleted: wake })
  void node.replicatedData.started.then(() => {
    if (stopping.signal.aborted) return
    replicated = createInformer(client, replicatedVolumes, { log })
    replicated.addHandler({ added: wake, updated: wake, deleted: wake })
  })
  node.replicatedData.serveBackups(async (...request) => (await engine.open()).restores.fill(...request))
  node.snapshots.onStatus = wake
  stopping.signal.addEventListener('abort', node.attribution.bulk.onHoursChange(wake))
  wake()
  servePeers(context, engine)
  return {
    // The reconcilers are not runnables, because a running transfer must be aborted before the node waits for it.
    async stop() {
      stopping.abort(new Error('the agent was stopped'))
      for (const part of [...reconcilers, ...informers, replicated]) void part?.stop()
      const { backups, restores } = engine.loaded ?? {}
      if (backups)
        await Promise.race([Promise.all([backups.jobs.idle(), restores?.jobs.idle()]), Bun.sleep(stopTimeoutMs)])
    },
    warnings: () =>
      warningsOf(context, engine.loaded, Date.parse(stored.list()[0]?.metadata?.creationTimestamp ?? '') || 0),
    metrics: () => metricsOf(context, engine.loaded),
    admin: adminHandlers(context, engine, () => stored.list()[0]?.data),
  }
}

function partsOf({
  directory,
  mesh,
  cluster,
  attribution,
  podStreams,
  liveKeyring,
  payload,
  snapshots,
  ...node
}: Needs): Omit<BackupContext, 'client' | 'log' | 'signal' | 'settings' | 'volumes'> {
  return {
    liveKeyring,
    payload,
    snapshots,
    nodeName: node.assignment.nodeName,
    storage: directory.volumes,
    directory: join(directory.worker, 'backup'),
    releaseFile: join(directory.worker, 'backup', 'release.json'),
    socketDirectory: join(directory.run, 'restic'),
    peers: {
      links: mesh.links,
      tunnels: attribution.tunnels(mesh.tunnels, 'backups'),
      members: () => cluster.membership.members,
    },
    nodes: () => cluster.membership.nodes,
    runTransfer: attribution.transfers('backups'),
    isInHours: () => attribution.bulk.isInHours,
    replicatedData: node.replicatedData,
    users: node.volumeUsers,
    exec: (pod, options) => podStreams.exec(pod, options),
    clock: mesh.consensus.clock,
  }
}

function lazyEngine(context: BackupContext): LazyEngine {
  let opening: Promise<Engine> | undefined
  const engine: LazyEngine = {
    async open() {
      opening ??= import('./engine.ts').then(({ openEngine }) => openEngine(context))
      engine.loaded = await opening.catch((error) => {
        opening = undefined
        throw error
      })
      return engine.loaded
    },
  }
  return engine
}

const requests = () => import('./requests.ts')

function servePeers(context: BackupContext, engine: LazyEngine): void {
  const { tunnels } = context.peers
  serveStores(tunnels, async (name) => {
    const store = (await engine.open()).stores.own.find((own) => own.name === name)
    if (!store) throw new Error(`${context.nodeName} does not have this destination`)
    return store
  })
  progressCall.serve(tunnels, async () => progressOf(engine.loaded))
  backUpStream.serve(tunnels, async function* (claim) {
    const [{ backups }, { volumeOf }] = await Promise.all([engine.open(), requests()])
    for await (const update of backups.jobs.follow(backups.backUp(volumeOf(context, claim)))) yield [update]
  })
}

function adminHandlers(
  context: BackupContext,
  { open }: LazyEngine,
  stored: () => SettingsData | undefined,
): AdminHandler[] {
  return [
    handle(volumeScheduleCall, async (changes) =>
      Object.keys(changes).length === 0
        ? { ...context.settings(), problems: [] }
        : (await requests()).changeSettings(await open(), stored(), changes),
    ),
    handle(listBackupsCall, async ({ claim }) => (await requests()).list(await open(), claim)),
    handle(forgetCall, async ({ claim, keep }) => (await requests()).forget(await open(), claim, keep)),
    handle(backUpCall, async function* ({ claim }, signal) {
      yield* (await requests()).backUp(await open(), claim, signal)
    }),
    handle(restoreCall, async function* (request, signal) {
      yield* (await requests()).restore(await open(), request, signal)
    }),
  ]
}
