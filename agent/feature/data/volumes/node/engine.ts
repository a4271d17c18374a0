/** Connects the holders to the node. Loaded once the cluster has the Volume CRD, or this node an image. */

import { join } from 'node:path'
import { EventRecorder } from '../../../../../api/client/event/event-recorder.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { type ReplicatedVolume, replicatedVolumes, volumeRecordPrefix } from '../../../../../api/object/volume-kind.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { volumeSupportOf } from '../../../../control/object/replicated-volume.ts'
import { withSiteVolumes } from '../../../../control/volume-state/client.ts'
import { withOwnRecord } from '../../../../control/volume-state/copies.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { type FilesystemPrograms, unpackFilesystemPrograms } from '../../../../payload/filesystem-programs.ts'
import { FreezeWatch } from '../../../../worker/host/freeze/freeze-watch.ts'
import type { VolumeProvider } from '../../../../worker/volume/replicated/replicated-mounts.ts'
import { usageOf } from '../decision/holder-report.ts'
import { possibleHolders } from '../decision/possible-holders.ts'
import { releaseHeldWrites, waitsForSpace } from '../holder/held-writes.ts'
import type { HolderNeeds } from '../holder/needs.ts'
import { NodeHolders } from '../holder/node-holders.ts'
import type { HolderContext, HolderPlugin } from '../holder/plugin.ts'
import { succeeds } from '../image/program.ts'
import { DiskImageStore } from '../image/store/store.ts'
import { mirrorObstacle } from '../mirror/host.ts'
import { MirrorProcess, processDirectoryOf } from '../mirror/node/process.ts'
import { NodeShares } from '../sharing/node-shares.ts'
import { untilDrained } from '../shutdown/drain.ts'
import { handoverWarnings } from '../shutdown/outcome.ts'
import { VolumeShutdown } from '../shutdown/volume-shutdown.ts'
import { startKeeper } from '../site/keeper.ts'
import { DiskForecast } from './disk-forecast.ts'
import { logIdOf } from './log-id.ts'
import { plugins as starters } from './plugins.ts'
import { startStorageNetwork } from './storage-network.ts'
import { supportPublisher } from './support.ts'
import { mirrorNotUpgraded } from './warnings.ts'

export interface Engine {
  context: HolderContext
  own: NodeHolders
  warnings(): Warning[]
  volumes(): ReplicatedVolume[]
  stop(): Promise<void>
}

/** Neither a frozen mirror nor an event that waits for quorum may keep the agent from stopping. */
const stopPatienceMs = 4000

export async function startEngine(node: HolderNeeds, hasCrd: boolean): Promise<Engine> {
  const { mesh, localApi, siteLogs, replicatedUsers: users, holderReports: reports } = node
  const { nodeName } = node.assignment
  const log = node.log.child('volumes')
  const mirrorProcess = new MirrorProcess(processDirectoryOf(node.directory), log)
  const images = await DiskImageStore.open(node.directory.volumeImages, { programs: lazyPrograms(node), mirrorProcess })
  // Not the site's client: a branch has only copies of what the site's log decides.
  const client = localApi.client('system:skein:volume-holder')
  const informer = createInformer(client, replicatedVolumes, { log })
  // Otherwise every image would look like an orphan at first.
  if (hasCrd) await informer.synced()
  const volumes = () => informer.list().map((one) => withOwnRecord(one, siteLogs))
  const volume = (name: string) => {
    const stored = informer.get(name)
    return stored && withOwnRecord(stored, siteLogs)
  }
  const nodeOf = (name: string) => localApi.registry.view().get(nodes, '', name)?.object
  const events = new EventRecorder(client, mesh.consensus.clock, log)
  const plugins: HolderPlugin[] = []
  const shared = { nodeName, images, reports, log }
  // A recovery changes only the generation. A second restore of the same snapshot changes only the node's key.
  const timeline = `${node.keyring.operations.generation}/${mesh.links.self}`
  const logId = `${timeline}/${await logIdOf(node.directory.operationsLog)}`
  const { membership, levels } = node.cluster
  const hasFuse = !(await mirrorObstacle())
  const canMirror = (): boolean => hasFuse && levels.isConfirmed
  const isKnown = (name: string) => Boolean(membership.nodeNamed(name) ?? membership.awaitedNamed(name))
  const own = new NodeHolders(
    {
      ...shared,
      stored: withSiteVolumes(client, siteLogs).resource(replicatedVolumes),
      users,
      events,
      plugins,
      timeline,
      logId,
      isKnown,
      canMirror,
      volumes,
      makeRoom: async (need) =>
        images.isAvailable ? users.diskSpace?.makeRoom(node.directory.volumeImages, need) : undefined,
      suspension: users.shutdown,
      freeBytes: () => volumeSupportOf((nodeOf(nodeName) ?? {}) as Node).freeBytes,
      isShuttingDown: (): boolean => shutdown.isShuttingDown,
      possibleHolders: () => possibleHolders(membership, mesh.consensus.clock.nowMs()),
    },
    volume,
  )
  const peers = { links: mesh.links, tunnels: mesh.tunnels, members: () => mesh.roster.members }
  const storageNetwork = startStorageNetwork(node, peers, nodeOf)
  const context: HolderContext = {
    ...shared,
    node,
    peers,
    storageNetwork,
    volume,
    canMirror,
    siteOf: (name) => siteOf(nodeOf(name)),
    held: (name) => images.get(name) && own.holders.get(name),
    releaseOrphan: ({ record }) => own.release(record.volume),
    shareClients: () => shares.clients.pods(),
    allHeld: () => [...own.holders.values()].filter(({ record }) => record),
  }
  const shares: NodeShares = new NodeShares(context, {
    client,
    volumes,
    isShuttingDown: (): boolean => shutdown.isShuttingDown,
  })
  const shutdown = new VolumeShutdown(context, own.holders)
  for (const start of starters) plugins.push(await start(context))
  plugins.push(shares)
  const support = supportPublisher(
    node,
    images,
    client,
    () => nodeOf(nodeName),
    canMirror,
    () => {
      for (const held of own.holders.values()) held.wake()
    },
  )
  const freezeWatch = new FreezeWatch([node.directory.root, node.directory.volumeImages], log)
  const changed = ({ metadata, spec: { source } }: ReplicatedVolume) => {
    freezeWatch.start()
    own.changed(metadata!.name!)
    // A volume in the trash is mounted only while another volume is filled from it.
    const origin = source && 'volume' in source ? own.holders.get(source.volume) : undefined
    if (origin?.volume.status.trashedAt) origin.wake()
    support.wake()
    shares.wake()
  }
  informer.addHandler({ added: changed, updated: changed, deleted: changed })
  volumes().forEach(changed)
  const unsubscribe = siteLogs.onChange(() => {
    for (const { key } of siteLogs.own?.records.list(volumeRecordPrefix) ?? [])
      own.changed(key.slice(volumeRecordPrefix.length))
    shares.wake()
  })
  const keeper = startKeeper({ nodeName, client, volumes: informer, siteLogs, log })
  support.wake()
  const forecast = new DiskForecast(node.directory.volumeImages, () => [...own.holders.values()])
  const checkRoom = (): void => {
    support.wake()
    void forecast.measure()
    for (const held of own.holders.values()) if (waitsForSpace(held)) void succeeds(releaseHeldWrites(held))
  }
  const engine: Engine = {
    context,
    own,
    warnings: () => [
      ...keeper.failure.warnings,
      ...handoverWarnings(context),
      ...shares.warnings,
      ...forecast.warnings,
      ...(mirrorProcess.upgradeError ? [mirrorNotUpgraded(mirrorProcess.upgradeError)] : []),
    ],
    volumes,
    async stop() {
      const warn = ({ message }: Error): void => log.warn('not all work on volumes has stopped', { error: message })
      await shutdown.beforeAgentStops().catch(warn)
      unsubscribe()
      keeper.stop()
      freezeWatch.stop()
      storageNetwork.stop()
      informer.stop()
      const stopped = Promise.all([
        support.stop(),
        events.stop(),
        own.stop().then(() => Promise.all(plugins.map((one) => one.stop?.()))),
      ])
      await within(stopPatienceMs, stopped, () => new Error('a volume does not respond')).catch(warn)
    },
  }
  users.shares.provider = shares
  users.provide(providerOf(engine, shutdown, checkRoom))
  return engine
}

function providerOf({ own, context }: Engine, shutdown: VolumeShutdown, checkRoom: () => void): VolumeProvider {
  return {
    pathOf: (name) => own.mountPath(name),
    usersChanged: (name) => own.holders.get(name)?.wake(),
    async usageOf(name) {
      return usageOf((await own.reports(name))[0])
    },
    checkRoom,
    waitsForSpace: (name) => waitsForSpace(own.holders.get(name)),
    linger: (limitMs) => shutdown.linger(limitMs),
    shutDown: (time, terminated) => shutdown.shutDown(time, terminated),
    untilDrained: (pod) => untilDrained(context, pod),
    resume: () => shutdown.resume(),
  }
}

function lazyPrograms({ payload, directory }: HolderNeeds): () => Promise<FilesystemPrograms> {
  let unpacked: Promise<FilesystemPrograms> | undefined
  return async () => {
    if (!payload) throw new Error('this node runs without the bundled programs, so it has no e2fsprogs')
    unpacked ??= unpackFilesystemPrograms(payload, join(directory.worker, 'filesystem-programs')).catch((error) => {
      unpacked = undefined
      throw error
    })
    return unpacked
  }
}
