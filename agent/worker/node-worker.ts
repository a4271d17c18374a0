import { join, resolve } from 'node:path'
import type { PodStreams } from '../../api/server/pod/pod-streams.ts'
import type { Warning } from '../framework/warning.ts'
import {
  type Companion,
  companions,
  diskSpaceOwner,
  evictionManager,
  imageCollector,
  imageRepair,
  keepWeighed,
  type NodeWorkerDependencies,
  thresholdsOf,
} from './companions.ts'
import type { EvictionManager } from './eviction/eviction-manager.ts'
import { nodePressure } from './eviction/warnings.ts'
import type { ImageGarbageCollector } from './image/gc/garbage-collector.ts'
import type { PullStatus } from './image/images.ts'
import { ImageImports } from './image/import.ts'
import { imageFilePath } from './image/integrity/image-integrity.ts'
import type { ListedImage } from './image/listing.ts'
import type { ImagePrefetcher } from './image/prefetch/prefetcher.ts'
import type { ListLogFiles } from './log/log-file.ts'
import { LogRotation } from './log/log-rotation.ts'
import { neighbourImages } from './neighbour-images.ts'
import type { WorkerContext } from './pod/context/worker-context.ts'
import { wakeAffectedPods } from './pod/hardware-change.ts'
import type { PodWorker } from './pod/pod-worker.ts'
import { PodWorkers } from './pod/pod-workers.ts'
import { startWarnings } from './pod/start-failure.ts'
import type { ImageRepair } from './repair/image-repair.ts'
import { type ReplicatedUsers, replicatedUsers } from './replicated-users.ts'
import { loadPauseImage } from './runtime/open-runtime.ts'
import { withRunningRuntime } from './runtime/wait-for-runtime.ts'
import { GracefulShutdown } from './shutdown/graceful-shutdown.ts'
import { StaticPods } from './static/static-pods.ts'
import { StatsEndpoints } from './stats/endpoints.ts'
import { ExecRecords } from './stream/exec-records.ts'
import { localPodStreams } from './stream/pod-streams.ts'
import type { VolumeFolder } from './volume/local-path/folder-report.ts'
import { LocalVolumes } from './volume/local-path/local-volumes.ts'
import type { NodeTrash } from './volume/local-path/node-trash.ts'
import { type VolumeUsers, volumeUsers } from './volume-users.ts'
import type { Worker, WorkerStatus } from './worker-options.ts'

const registrationPatienceMs = 10_000
/** For what is being done for pods; then the calls of the runtime that are under way are broken off. */
const stopPatienceMs = 4000

/** The running worker, created once the container runtime responds. */
export class NodeWorker implements Worker {
  readonly trash: NodeTrash
  readonly listLogFiles: ListLogFiles
  readonly imageParts: WorkerContext
  readonly podStreams: PodStreams
  readonly prefetcher: ImagePrefetcher
  readonly volumeUsers: VolumeUsers
  readonly replicatedUsers: ReplicatedUsers
  /** Absent with an external runtime. */
  readonly repair: ImageRepair | undefined
  readonly eviction: EvictionManager
  readonly #given: NodeWorkerDependencies
  readonly #podWorkers: PodWorkers
  readonly #images: ImageGarbageCollector
  readonly #imports: ImageImports
  readonly #logRotation: LogRotation
  readonly #localPath: LocalVolumes
  readonly #companions: Companion[]
  readonly #staticPods: StaticPods | undefined
  readonly #shutdown: GracefulShutdown
  readonly #stopping = new AbortController()

  constructor(given: NodeWorkerDependencies) {
    this.#given = given
    const { options, parts, runtime, podInformer, stateDirectory } = given
    this.imageParts = parts
    this.listLogFiles = parts.logs.listFiles
    this.#podWorkers = new PodWorkers(parts, podInformer)
    this.volumeUsers = volumeUsers(parts, () => this.pods)
    const refresh = (): void => given.registration.refresh()
    this.#shutdown = new GracefulShutdown(parts, this.#podWorkers, options.shutdownGrace, refresh, options.departure)
    const diskSpace = diskSpaceOwner(
      given,
      () => this.#images,
      () => this.#localPath,
    )
    const { dataDirectory, podManifestPath } = options
    this.#staticPods = podManifestPath
      ? new StaticPods(
          parts,
          this.#podWorkers,
          podInformer,
          podManifestPath,
          join(stateDirectory, 'built-in-pods.json'),
        )
      : undefined
    this.replicatedUsers = replicatedUsers(parts, () => this.pods, thresholdsOf(options), diskSpace, this.#staticPods)
    const pages = new StatsEndpoints(parts, this.#podWorkers, podInformer, dataDirectory)
    this.prefetcher = neighbourImages(parts, options, podInformer, diskSpace, refresh)
    this.#images = imageCollector(given, this.#podWorkers, this.prefetcher, () => this.repair)
    this.repair = imageRepair(given, this.#podWorkers, this.#images)
    this.#imports = new ImageImports(parts, options.imageDirectory, join(dataDirectory, 'image-archives.json'))
    this.#localPath = new LocalVolumes(options.client, resolve(dataDirectory), parts)
    this.trash = this.#localPath.trash
    this.eviction = evictionManager(given, this.#podWorkers, this.#images, this.#localPath, diskSpace)
    this.#logRotation = new LogRotation(runtime.connection, this.#podWorkers, parts.logs, options.log, options.limits)
    const execs = new ExecRecords(runtime.connection, stateDirectory, options.log)
    this.#companions = [
      execs,
      pages,
      this.#shutdown,
      this.#localPath,
      ...(options.isEdge ? [] : [this.prefetcher]),
      this.#logRotation,
      this.#images,
      this.eviction,
      ...companions(given, this.#podWorkers, this.repair),
    ]
    this.podStreams = {
      ...localPodStreams(runtime.connection, this.#podWorkers, { execs, clock: options.clock }),
      nodePage: (_, path) => (path.startsWith(imageFilePath) && this.#images.integrity?.file(path)) || pages.page(path),
    }
  }

  /** Resolves once the node is registered. Rejects when `stop` is called meanwhile. */
  async start(): Promise<void> {
    const { parts, runtime, registration, serviceInformer } = this.#given
    const { signal } = this.#stopping
    await parts.images.transfers.pacing?.prepare()
    // Loaded in the background. If a pod starts first, the runtime pulls the image from this agent.
    const pauseLoaded = loadPauseImage(runtime)
    // It may reject before it is awaited below, where the error fails the start.
    pauseLoaded.catch(() => {})
    await this.repair?.restore()
    await this.#imports.loadFolder(signal)
    await this.repair?.record()
    signal.throwIfAborted()
    keepWeighed(parts, this.#podWorkers)
    for (const companion of this.#companions) companion.start()
    await this.#staticPods?.start()
    await serviceInformer.synced()
    await this.#podWorkers.start()
    // A node that is cut off serves its pods all the same.
    await Promise.race([registration.start(), Bun.sleep(registrationPatienceMs)])
    await pauseLoaded.catch(async (error: unknown) => {
      // After a pull on a full disk, containerd keeps the download's lock until it exits.
      if (!signal.aborted) await runtime.containerd?.restart()
      throw error
    })
    signal.throwIfAborted()
  }

  get pods(): PodWorker[] {
    return this.#podWorkers.all()
  }

  hardwareChanged(): void {
    this.#given.registration.refresh()
    wakeAffectedPods(this.pods, this.#given.parts.hardware.holdings)
  }

  async importImages(file: string): Promise<string[]> {
    await this.#images.beforeImport(file)
    // Other sites find the images through the Node's status.
    const names = await this.#imports.import(file).finally(() => this.#given.registration.refresh())
    await this.repair?.verifyImported(names)
    return names
  }

  withRuntime<Result>(work: () => Promise<Result>): Promise<Result> {
    return withRunningRuntime(this.#given.runtime, work)
  }

  listImages(): Promise<ListedImage[]> {
    return this.#images.list()
  }

  removeImages(names: readonly string[], untagged: boolean): Promise<ListedImage[]> {
    return this.#images.remove(names, untagged)
  }

  get removedImageCount(): number {
    return this.#images.removedCount
  }

  volumeFolders(): VolumeFolder[] {
    return this.#localPath.folders()
  }

  status(): WorkerStatus {
    const { containerd } = this.#given.runtime
    return {
      pods: this.#podWorkers.all().length,
      runningContainers: this.#containers().filter(({ state }) => state === 'running').length,
      runtime: containerd ? 'embedded' : 'external',
      runtimePid: containerd?.pid,
    }
  }

  pulls(): Promise<PullStatus[]> {
    return this.#given.parts.images.pulls()
  }

  get warnings(): Warning[] {
    const { devices } = this.#given.parts.volumes
    const runtime = { warnings: this.#given.runtime.warnings?.(this.pods.map(({ pod }) => pod)) }
    const pressure = { warnings: this.#given.parts.pressure.conditions.map((condition) => nodePressure(condition)) }
    return [
      runtime,
      { warnings: startWarnings(this.#given.parts, this.pods, this.#given.runtime.containerd?.silentMs) },
      pressure,
      this.#given.parts.prober,
      this.#staticPods,
      this.#shutdown,
      this.#images.integrity,
      this.repair,
      this.eviction,
      this.#logRotation,
      this.prefetcher,
      this.#localPath,
      devices,
    ].flatMap((part) => part?.warnings ?? [])
  }

  stop(): Promise<void> {
    return this.#stop(false)
  }

  terminateRuntime(): Promise<void> {
    return this.#stop(true)
  }

  async #stop(terminateRuntime: boolean): Promise<void> {
    const { parts, runtime, registration, podInformer, serviceInformer } = this.#given
    this.#stopping.abort(new Error('the worker was stopped'))
    podInformer.stop()
    serviceInformer.stop()
    const begun = [this.#staticPods, this.#podWorkers, registration, this.repair, ...this.#companions]
    const ends = begun.map((part) => part?.stop())
    const ended = Promise.all(ends).then(() => parts.events.flushed())
    await Promise.race([ended, Bun.sleep(stopPatienceMs)])
    parts.images.transfers.pacing?.stop()
    await runtime.close(terminateRuntime)
  }

  #containers() {
    return this.#podWorkers.all().flatMap((podWorker) => podWorker.runtime.containers)
  }
}
