import type { Informer } from '../../api/client/informer.ts'
import type { Pod, Service } from '../../api/schema/generated/types/core-v1.ts'
import { DiskSpaceOwner, type SpaceHolder } from './disk-space/owner.ts'
import { EvictionManager } from './eviction/eviction-manager.ts'
import { StorageLimits } from './eviction/storage-limits.ts'
import { ImageGarbageCollector } from './image/gc/garbage-collector.ts'
import { ImageMounts } from './image/image-mounts.ts'
import type { ImagePrefetcher } from './image/prefetch/prefetcher.ts'
import { defaultHardThresholds, parseThreshold } from './model/eviction-thresholds.ts'
import { cpuAndMemory } from './model/resources.ts'
import type { NodeRegistration } from './node/registration.ts'
import type { WorkerContext } from './pod/context/worker-context.ts'
import type { PodWorkers } from './pod/pod-workers.ts'
import type { DatabaseRepair } from './repair/database-repair.ts'
import { ImageRepair } from './repair/image-repair.ts'
import { RuntimeEvents } from './runtime/event-stream.ts'
import type { OpenRuntime } from './runtime/open-runtime.ts'
import { OrphanedShims } from './runtime/orphaned-shims.ts'
import type { LocalVolumes } from './volume/local-path/local-volumes.ts'
import { SourceWatch, usesObject, type VolumeSourceHandler } from './volume/projected/source-watch.ts'
import type { WorkerOptions } from './worker-options.ts'

/** Runs beside the pods from start to stop. */
export interface Companion {
  start(): void
  stop(): Promise<void>
}

export interface NodeWorkerDependencies {
  options: WorkerOptions
  parts: WorkerContext
  runtime: OpenRuntime
  database: DatabaseRepair
  registration: NodeRegistration
  podInformer: Informer<Pod>
  serviceInformer: Informer<Service>
  stateDirectory: string
}

export const thresholdsOf = ({ evictionThresholds }: WorkerOptions) =>
  evictionThresholds ?? defaultHardThresholds.map((text) => parseThreshold(text))

/** The classes' shares follow the pods that there are. */
export function keepWeighed({ cgroups, allocatable, log }: WorkerContext, podWorkers: PodWorkers): void {
  const { cpu, memory } = allocatable()
  const all = cpuAndMemory({ requests: { cpu: cpu! }, limits: { memory: memory! } })
  let done = Promise.resolve()
  const weigh = () => {
    const weighing = () =>
      cgroups.weigh(
        podWorkers.all().map(({ pod }) => pod),
        all,
      )
    done = done
      .then(weighing)
      .catch((error: unknown) => log.warn('failed to set the CPU weights of QoS classes', { error: String(error) }))
  }
  podWorkers.onChange(weigh)
  weigh()
}

function volumeDrivers({ volumes: { drivers }, plugins }: WorkerContext): Companion {
  plugins.handle('CSIPlugin', async (plugin) => (await drivers.csi()).register(plugin))
  return { start() {}, stop: () => drivers.stop() }
}

export function imageCollector(
  { options, parts, runtime }: NodeWorkerDependencies,
  podWorkers: PodWorkers,
  prefetcher: ImagePrefetcher,
  repair: () => ImageRepair | undefined,
): ImageGarbageCollector {
  const { dataDirectory, pageOfNode } = options
  const hasLayers = runtime.containerd !== undefined && runtime.snapshotter === 'overlayfs'
  return new ImageGarbageCollector({
    ...parts,
    dataDirectory,
    pageOfNode,
    limits: options.limits,
    pods: () => podWorkers.all(),
    prefetched: () => prefetcher.wanted,
    discardPartialPulls: () => parts.images.discardDownloads(),
    removed: () => repair()?.record(),
    unrepaired: (id) => repair()?.suspect(id),
    isKept: (id) => parts.pullRecords.isImported(id),
    isImportedByDigest: (id) => parts.pullRecords.isImportedByDigest(id),
    mounts: hasLayers ? new ImageMounts(runtime.connection, 'overlayfs') : undefined,
  })
}

export function imageRepair(
  { parts, runtime, database }: NodeWorkerDependencies,
  podWorkers: PodWorkers,
  { integrity }: ImageGarbageCollector,
): ImageRepair | undefined {
  if (runtime.containerd === undefined) return undefined
  const repaired = () => {
    for (const podWorker of podWorkers.all()) podWorker.wake()
  }
  return new ImageRepair({ ...parts, database, runtime, integrity, repaired })
}

function unusedImages(images: ImageGarbageCollector, { dataDirectory, limits }: WorkerOptions): SpaceHolder {
  const isCollected = limits?.highPercent !== 100
  const remove = async ({ bytes }: { bytes: number }) => ({
    bytes: await images.collect({ neededBytes: bytes }),
    inodes: 0,
  })
  return {
    directory: dataDirectory,
    removable: () => (isCollected && images.spareBytes > 0 ? [{ sizeBytes: () => images.spareBytes, remove }] : []),
  }
}

export function diskSpaceOwner(
  { options, parts }: NodeWorkerDependencies,
  images: () => ImageGarbageCollector,
  local: () => LocalVolumes,
): DiskSpaceOwner {
  const { dataDirectory, log } = options
  return new DiskSpaceOwner({
    dataDirectory,
    log,
    thresholds: thresholdsOf(options),
    holders: () => [parts.logs.kept ?? [], unusedImages(images(), options)].flat(),
    onCheck() {
      void parts.logs.kept?.maintain()
      for (const trash of local().trash.all) void trash.maintain()
      parts.volumes.drivers.replicated.provider?.checkRoom?.()
    },
  })
}

export function evictionManager(
  { options, parts }: NodeWorkerDependencies,
  podWorkers: PodWorkers,
  images: ImageGarbageCollector,
  localPath: LocalVolumes,
  diskSpace: DiskSpaceOwner,
): EvictionManager {
  const thresholds = thresholdsOf(options)
  const { dataDirectory } = options
  const volumes = () => localPath.claimedFolders()
  return new EvictionManager({ parts, podWorkers, dataDirectory, thresholds, images, volumes, diskSpace })
}

export function companions(
  { options, parts, runtime }: NodeWorkerDependencies,
  podWorkers: PodWorkers,
  repair: ImageRepair | undefined,
): Companion[] {
  const { client, log } = options
  const { connection } = runtime
  const volumeSourceChanged: VolumeSourceHandler = (kind, namespace, name) => {
    for (const podWorker of podWorkers.all())
      if (usesObject(podWorker.pod, kind, namespace, name)) podWorker.refreshVolumes()
  }
  const events = new RuntimeEvents(
    connection,
    (uid) => podWorkers.wake(uid),
    log,
    () => runtime.containerd?.checkProcess(),
  )
  runtime.containerd?.onRestart(() => {
    // It rejects only when the worker stops.
    if (parts.images.isPaused) repair?.restore().catch(() => {})
    events.resubscribe()
    for (const podWorker of podWorkers.all()) podWorker.wake()
  })
  return [
    events,
    volumeDrivers(parts),
    parts.plugins,
    parts.hardware,
    new SourceWatch(client, volumeSourceChanged, log, () => {
      for (const podWorker of podWorkers.all()) podWorker.refreshVolumes()
    }),
    new StorageLimits(connection, podWorkers, parts.volumes, log),
    ...(runtime.containerd ? [new OrphanedShims(connection, log)] : []),
    { start() {}, stop: async () => parts.prober.stopAll() },
  ]
}
