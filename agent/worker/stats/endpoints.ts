import type { Informer } from '../../../api/client/informer.ts'
import { formatMetrics, type MetricSample, secondsSince } from '../../../api/resource/metrics.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { usageEndpoint } from '../../../api/server/pod/pod-streams.ts'
import { countEviction, kubeletMetrics, podStarts } from '../metrics/kubelet-metrics.ts'
import { probeMetrics } from '../metrics/probe-metrics.ts'
import { signals } from '../model/eviction-thresholds.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorker } from '../pod/pod-worker.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { volumeMetrics } from '../volume/volume-metrics.ts'
import { mapYielding } from './map-yielding.ts'
import { rawCountersEndpoint, readRawCounters } from './raw-counters.ts'
import { type PodResources, resourceMetrics, statsSummary } from './summary.ts'
import { readNodeUsage, readPodUsage } from './usage.ts'
import { UsageMeter } from './usage-meter.ts'

/** Serves the kubelet's stats, metrics and pod list endpoints. Each response is generated on request. */
export class StatsEndpoints {
  readonly #parts: WorkerContext
  readonly #podWorkers: PodWorkers
  readonly #dataDirectory: string
  readonly #meter: UsageMeter
  /** Concurrent requests for one path share a response. */
  readonly #making = new Map<string, Promise<string>>()

  constructor(parts: WorkerContext, podWorkers: PodWorkers, pods: Informer<Pod>, dataDirectory: string) {
    this.#parts = parts
    this.#podWorkers = podWorkers
    this.#dataDirectory = dataDirectory
    this.#meter = new UsageMeter({
      podWorkers,
      cgroups: parts.cgroups,
      dataDirectory,
      clock: parts.clock,
      log: parts.log,
    })
    timeStarts(pods)
    // Start at zero, so that the first event shows as an increase.
    for (const signal of Object.keys(signals)) countEviction(signal, 0)
  }

  start(): void {
    this.#meter.start()
  }

  stop(): Promise<void> {
    return this.#meter.stop()
  }

  /** Rejects for an unknown path. */
  async page(path: string): Promise<ReadableStream<Uint8Array>> {
    const text = this.#making.get(path) ?? this.#text(path).finally(() => this.#making.delete(path))
    this.#making.set(path, text)
    return new Blob([await text]).stream()
  }

  async #text(path: string): Promise<string> {
    const parts = this.#parts
    const workers = this.#podWorkers.all()
    const node = () => readNodeUsage(this.#dataDirectory, parts.clock.nowMs())
    switch (path) {
      case usageEndpoint:
        return JSON.stringify(await this.#meter.report())
      case rawCountersEndpoint:
        return JSON.stringify(await readRawCounters(parts, await node(), workers))
      case 'metrics': {
        const volumes = await volumeMetrics(workers.filter(({ claim }) => claim).map(({ pod }) => pod))
        return formatMetrics([...runningFigures(parts.nodeName, workers), ...kubeletMetrics(), ...volumes])
      }
      case 'metrics/probes':
        return formatMetrics(probeMetrics(workers))
      case 'metrics/cadvisor':
        return (await import('./cadvisor-metrics.ts')).cadvisorMetrics(parts, await node(), workers)
      case 'metrics/resource':
        return resourceMetrics(
          await node(),
          await mapYielding(workers.filter(isRunning), (one) => resourcesOf(parts, one)),
        )
      case 'runningpods':
        return JSON.stringify({
          kind: 'PodList',
          apiVersion: 'v1',
          metadata: {},
          items: workers.filter(isRunning).map(asRunning),
        })
      case 'stats/summary': {
        const pods = await readPodUsage(parts.connection, startsOf(workers))
        return JSON.stringify(statsSummary(parts.nodeName, await node(), pods))
      }
      default:
        throw new Error(`this node has no endpoint /${path}`)
    }
  }
}

const isRunning = ({ runtime }: PodWorker) => runtime.sandboxes[0]?.ready === true

/** The pod as the runtime reports it, regardless of the API. */
function asRunning({ pod, runtime }: PodWorker): Pod {
  const { name, namespace, uid } = pod.metadata!
  const running = runtime.containers.filter(({ state }) => state === 'running')
  return {
    metadata: { name, namespace, uid },
    spec: { containers: running.map(({ name, image }) => ({ name, image })) },
  }
}

function timeStarts(pods: Informer<Pod>): void {
  const seenMs = new Map<string, number>()
  const look = ({ metadata, status }: Pod) => {
    const uid = metadata!.uid!
    const sinceMs = seenMs.get(uid)
    if ((status?.phase ?? 'Pending') === 'Pending') seenMs.set(uid, sinceMs ?? performance.now())
    else if (seenMs.delete(uid) && status!.phase !== 'Failed') podStarts.observe({}, secondsSince(sinceMs!))
  }
  const forget = ({ metadata }: Pod) => void seenMs.delete(metadata!.uid!)
  pods.addHandler({
    added: look,
    updated(previous, pod) {
      if (previous.metadata!.uid !== pod.metadata!.uid) forget(previous)
      look(pod)
    },
    deleted: forget,
  })
}

function runningFigures(node: string, workers: readonly PodWorker[]): MetricSample[] {
  const containers = workers.flatMap(({ runtime }) => runtime.containers)
  return [
    { name: 'kubelet_node_name', help: 'The name of this node.', labels: { node }, value: 1 },
    { name: 'kubelet_running_pods', help: 'Pods whose sandbox runs.', value: workers.filter(isRunning).length },
    ...['created', 'running', 'exited', 'unknown'].map((wanted) => ({
      name: 'kubelet_running_containers',
      help: 'Containers, by their state.',
      labels: { container_state: wanted },
      value: containers.filter(({ state }) => state === wanted).length,
    })),
  ].map((one) => ({ ...one, type: 'gauge' }) as MetricSample)
}

function resourcesOf({ cgroups }: WorkerContext, { pod, runtime }: PodWorker): PodResources {
  const containers = runtime.containers.flatMap(({ id, name, state, startedAtMs }) => {
    const use = state === 'running' && cgroups.useOf(pod, id)
    return use ? [{ name, startMs: startedAtMs, ...use }] : []
  })
  return { name: pod.metadata!.name!, namespace: pod.metadata!.namespace!, containers }
}

/** When a sandbox or container began, by its id. */
function startsOf(workers: readonly PodWorker[]): (id: string) => number {
  const startedMs = new Map<string, number>()
  for (const { runtime } of workers) {
    for (const { id, createdAtMs } of runtime.sandboxes) startedMs.set(id, createdAtMs)
    for (const { id, startedAtMs } of runtime.containers) startedMs.set(id, startedAtMs)
  }
  return (id) => startedMs.get(id) ?? 0
}
