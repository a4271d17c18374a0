import type { UsageReport } from '../../../api/server/pod/pod-streams.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { PodWorker } from '../pod/pod-worker.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import type { PodCgroups } from '../runtime/cgroup.ts'
import { mapYielding } from './map-yielding.ts'
import { type ContainerSample, type NodeSample, usageBetween } from './rates.ts'
import { readNodeUsage } from './usage.ts'

/** A request takes a new sample if the last one is older than this. */
const maxAgeMs = 10_000
/** Without requests, samples only serve as the start of the next request's window. */
const idleIntervalMs = 60_000
/** The first sample may find no pods yet, and a rate needs two samples that do. */
const [firstLooks, firstIntervalMs] = [2, 5000]

interface Needs {
  podWorkers: PodWorkers
  cgroups: PodCgroups
  dataDirectory: string
  clock: Clock
  log: Logger
}

/** Samples the counters of this node and its containers from kernel files. */
export class UsageMeter {
  readonly #needs: Needs
  #last: NodeSample | undefined
  #looks = 0
  #usage: Omit<UsageReport, 'nextMs'> = { pods: [] }
  #nextAtMs = 0
  #timer: ReturnType<typeof setTimeout> | undefined
  #looking: Promise<void> | undefined
  #isStopped = false

  constructor(needs: Needs) {
    this.#needs = needs
  }

  start(): void {
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined
    })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    await this.#looking
  }

  async report(): Promise<UsageReport> {
    if (this.#needs.clock.monotonicMs() >= this.#nextAtMs) this.start()
    await this.#looking
    return { nextMs: Math.max(0, Math.round(this.#nextAtMs - this.#needs.clock.monotonicMs())), ...this.#usage }
  }

  async #look(): Promise<void> {
    const { clock, log } = this.#needs
    const isEarly = this.#looks++ < firstLooks
    clearTimeout(this.#timer)
    this.#nextAtMs = clock.monotonicMs() + (isEarly ? firstIntervalMs : maxAgeMs)
    try {
      const look = await this.#count()
      this.#usage = this.#last ? usageBetween(this.#last, look) : { pods: [] }
      this.#last = look
    } catch (error) {
      log.warn("failed to measure this node's resource usage", { error: String(error) })
    }
    if (this.#isStopped) return
    this.#timer = setTimeout(() => this.start(), isEarly ? firstIntervalMs : idleIntervalMs)
  }

  async #count(): Promise<NodeSample> {
    const { podWorkers, dataDirectory, clock } = this.#needs
    const [atMs, nowMs] = [clock.monotonicMs(), clock.nowMs()]
    const { cpuNanos, memoryTotalBytes, memoryAvailableBytes } = await readNodeUsage(dataDirectory, nowMs)
    const node = { atMs: clock.monotonicMs(), cpuNanos, memoryBytes: memoryTotalBytes - memoryAvailableBytes }
    const pods = new Map<string, ContainerSample[]>()
    await mapYielding(podWorkers.all(), (podWorker) => {
      const counted = this.#countPod(podWorker)
      if (counted) pods.set(podWorker.clusterUid, counted)
    })
    return { atMs, nowMs, node, pods }
  }

  /** Undefined when one of its containers could not be counted. */
  #countPod(podWorker: PodWorker): ContainerSample[] | undefined {
    const { pod, runtime } = podWorker
    const { cgroups, clock } = this.#needs
    const counted: ContainerSample[] = []
    for (const container of runtime.containers) {
      const { id, name, state, startedAtMs } = container
      if (state !== 'running') continue
      const use = cgroups.useOf(pod, id)
      if (!use) return undefined
      const { cpuNanos, workingSetBytes: memoryBytes, oomKills = 0 } = use
      if (oomKills > (container.oomKills ?? 0)) {
        container.oomKills = oomKills
        const message = `The kernel killed a process of container ${name} for lack of memory: check the container's memory limit`
        podWorker.event('Warning', 'OOMKilling', message, name)
      }
      // The runtime tells its start by the machine's own clock.
      counted.push({ id, name, atMs: clock.monotonicMs(), ageMs: Date.now() - startedAtMs, cpuNanos, memoryBytes })
    }
    return counted
  }
}
