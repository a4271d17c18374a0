import { nodes } from '../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { within } from '../../../mesh/clock/deadline.ts'
import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import { Reconciler } from '../../framework/reconciler.ts'
import type { Warning } from '../../framework/warning.ts'
import type { DiskSpaceOwner } from '../disk-space/owner.ts'
import type { ImageGarbageCollector } from '../image/gc/garbage-collector.ts'
import { countEviction } from '../metrics/kubelet-metrics.ts'
import { isCritical } from '../model/critical-pod.ts'
import { signals, type Threshold } from '../model/eviction-thresholds.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorker } from '../pod/pod-worker.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import type { ClaimedFolder } from '../volume/local-path/folder-report.ts'
import { type NodeObservations, observe } from './observe.ts'
import { OversizedVolumes } from './oversized-volumes.ts'
import { measurePods } from './pod-usage.ts'
import {
  emptyThresholdHistory,
  evaluatePressure,
  msUntilShortage,
  type Observations,
  type PressureEvaluation,
} from './pressure.ts'
import { evictionMessage, rankForEviction, worthEvicting } from './rank.ts'

/** Upstream's monitoringInterval. */
const intervalMs = 10_000
const minIntervalMs = 1000
/** How long an evicted pod may take to release its resources before the next eviction. Upstream's podCleanupTimeout. */
const patienceMs = 30_000
/**
 * How long to wait for terminated pods to remove their containers and logs. Without quorum a pod may be blocked on its
 * status update.
 */
const endedPatienceMs = 2000
/** Removing large images must not delay the reaction to low memory. */
const removalPatienceMs = 2000

export interface EvictionManagerOptions {
  parts: WorkerContext
  podWorkers: PodWorkers
  dataDirectory: string
  thresholds: readonly Threshold[]
  images: { collect(...options: Parameters<ImageGarbageCollector['collect']>): Promise<unknown> }
  volumes?: () => ClaimedFolder[]
  diskSpace?: Pick<DiskSpaceOwner, 'maintain'>
  /** Replaces the observation of the real machine. */
  look?: () => Promise<NodeObservations>
}

/**
 * Keeps the machine from running out of memory, disk or PIDs: sets the node's pressure conditions, reclaims unused
 * resources, and evicts one pod at a time, observing again before each eviction.
 */
export class EvictionManager {
  readonly #options: EvictionManagerOptions
  readonly #oversized: OversizedVolumes
  /** Each pod's usage of the disk at the last check of a shortage, by UID. */
  #diskUsage = new Map<string, number>()
  /** The observations at the beginning of the last check. */
  #last: { observations: Observations; atMs: number } | undefined
  #nextCheckMs = intervalMs
  #watched = emptyThresholdHistory
  /** When the wait for an evicted pod's cleanup began. */
  #waitsSinceMs: number | undefined
  /** The state that was last logged. */
  #told = ''
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#check().then(() => Math.min(this.#nextCheckMs, msUntilNextTick(intervalMs))),
    failed: (error) =>
      this.#options.parts.log.warn('failed to measure resource pressure on this node', {
        error: runtimeMessage(error),
      }),
    retry: intervalMs,
  })

  constructor(options: EvictionManagerOptions) {
    this.#options = options
    this.#oversized = new OversizedVolumes(options.volumes ?? (() => []), options.dataDirectory)
  }

  /** Why this pod must not start, although others may. */
  refusal(pod: Pod): string | undefined {
    return this.#oversized.refusal(pod)
  }

  get warnings(): Warning[] {
    return this.#oversized.warnings
  }

  start(): void {
    this.#reconciler.wakeAfter(intervalMs)
  }

  stop(): Promise<void> {
    return this.#reconciler.stop()
  }

  check(): Promise<void> {
    return this.#reconciler.runNow()
  }

  async #look(): Promise<PressureEvaluation & NodeObservations> {
    const { parts, dataDirectory, thresholds, look } = this.#options
    const seen = await (look?.() ?? observe(dataDirectory, parts.connection))
    const shared = await this.#oversized.charge(thresholds, seen.observations)
    const judged = evaluatePressure(thresholds, shared, this.#watched, parts.clock.monotonicMs())
    this.#watched = judged.watched
    parts.pressure.conditions = judged.conditions
    return { ...seen, ...judged }
  }

  /** Whether disk space has just been freed, or is still being freed. */
  async #freeDiskSpace(): Promise<boolean> {
    const { diskSpace } = this.#options
    if (!diskSpace) return false
    return within(removalPatienceMs, diskSpace.maintain(), () => new Error('still removing')).catch(() => true)
  }

  async #check(): Promise<void> {
    const { parts, podWorkers, images } = this.#options
    const isFreeingSpace = await this.#freeDiskSpace()
    const { starved, observations } = await this.#look()
    this.#pace(observations)
    this.#stopOversized()
    if (podWorkers.all().some(({ isEvicted }) => isEvicted)) this.#waitsSinceMs ??= parts.clock.monotonicMs()
    else this.#waitsSinceMs = undefined
    if (!starved) this.#told = ''
    if (!starved) this.#diskUsage.clear()
    const isWaiting = parts.clock.monotonicMs() - (this.#waitsSinceMs ?? Number.NEGATIVE_INFINITY) < patienceMs
    if (!starved || isWaiting) return
    const { condition, resource } = signals[starved.threshold.signal]
    const { available, least } = starved
    if (this.#told !== resource) parts.log.warn('this node is low on a resource', { resource, available, least })
    this.#told = resource
    const object = { apiVersion: 'v1', kind: nodes.kind, metadata: { name: parts.nodeName, uid: parts.nodeName } }
    const said = { component: 'kubelet', host: parts.nodeName, message: `Attempting to reclaim ${resource}` }
    parts.events.record({ object, type: 'Warning', reason: 'EvictionThresholdMet', ...said })
    if (condition === 'DiskPressure') {
      const holdsFiles = ({ pod, memory, runtime }: PodWorker) =>
        pod.status?.reason === 'Evicted' && !memory.isReclaimed && runtime.containers.length > 0
      const holders = podWorkers.all().filter(holdsFiles)
      await Promise.race([
        Promise.all(podWorkers.all().map((podWorker) => podWorker.reclaim())),
        Bun.sleep(endedPatienceMs),
      ])
      // The images that a failover needs go only after the other unused images.
      if (isFreeingSpace) return
      // On a full disk the runtime may fail even to remove an image.
      await images.collect({ isShort: true }).catch((error: unknown) => {
        parts.log.warn('unused images could not be removed', { error: runtimeMessage(error) })
      })
      // The runtime deletes the files of an evicted pod's containers in the background: the next check sees what that freed.
      if (holders.some(({ memory }) => memory.isReclaimed)) return
      if (await this.#freeDiskSpace()) return
    }
    await this.#evict()
  }

  /** A fast writer would pass from the threshold to a full disk between two regular checks. */
  #pace(observations: Observations): void {
    const { thresholds, parts } = this.#options
    const [last, atMs] = [this.#last, parts.clock.monotonicMs()]
    this.#last = { observations, atMs }
    if (last === undefined) return
    const leftMs = msUntilShortage(thresholds, last.observations, observations, atMs - last.atMs)
    // Writers come in bursts, so one quiet interval lengthens the pause only a little.
    this.#nextCheckMs = Math.max(minIntervalMs, Math.min(leftMs / 2, this.#nextCheckMs + minIntervalMs, intervalMs))
  }

  #stopOversized(): void {
    for (const podWorker of this.#options.podWorkers.all()) {
      const { pod, runtime, claim, isEvicted } = podWorker
      const refusal = claim && !isEvicted && !isCritical(pod) ? this.#oversized.refusal(pod) : undefined
      if (refusal === undefined || runtime.sandboxes.every(({ ready }) => !ready)) continue
      podWorker.evict(`The node's disk is nearly full: ${refusal}. `, { isDisruption: true })
    }
  }

  async #evict(): Promise<void> {
    const { parts, podWorkers } = this.#options
    const { starved, hasImageFs } = await this.#look()
    if (!starved) return
    const { signal } = starved.threshold
    const { resource, condition } = signals[signal]
    const isImageFs = signal.startsWith('imagefs')
    const disks = { ownFiles: !hasImageFs || isImageFs, volumesAndLogs: !hasImageFs || !isImageFs }
    const running = podWorkers.all().filter(({ runtime, claim }) => claim && runtime.containers.length > 0)
    const uses = await measurePods(parts, running, resource, disks)
    const helpful = condition === 'DiskPressure' ? worthEvicting(uses, this.#diskUsage, starved) : uses
    this.#diskUsage = new Map(uses.map(({ pod, total }) => [pod.metadata!.uid!, total]))
    const [first] = rankForEviction(helpful, resource)
    if (first === undefined) {
      parts.log.debug('no pod can be evicted to reclaim the resource', { resource })
      return
    }
    const message = evictionMessage(resource, first, starved.least, starved.available)
    countEviction(signal)
    podWorkers.get(first.pod.metadata!.uid!)?.evict(message, { isDisruption: true })
  }
}
