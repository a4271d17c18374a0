import { setTimeout as sleep } from 'node:timers/promises'
import { msUntilNextSweep } from '../../../mesh/clock/interval-boundary.ts'
import type { Warning } from '../../framework/warning.ts'
import { isCritical } from '../model/critical-pod.ts'
import { isAlive } from '../model/state.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorker } from '../pod/pod-worker.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import { ensureInhibitDelay, inhibitShutdown, isService, isShuttingDown } from './inhibitor-lock.ts'
import { type Departure, leave, leaveMs, waitUntil, writeMs } from './leave.ts'
import { shutdownFailure, stopContainers } from './pod-suspension.ts'
import { gracefulShutdownUnavailable } from './warnings.ts'

/**
 * How long pods have to terminate before the server shuts down, and the part of that time reserved for critical pods.
 */
export interface ShutdownGrace {
  totalMs: number
  criticalMs: number
}

const retryMs = 10_000
/**
 * Extra time after each group's grace period for the kill, the final status and the volumes. Without quorum it is
 * waited out in full.
 */
const settleMs = 5000

/** Without a grace period, pods get their own within these limits. systemd would not wait longer for them either. */
const [defaultPodsMs, defaultCriticalMs] = [90_000, 30_000]
/** For copying and handing over those volumes. */
const volumesMs = 30_000
/** Servers that are switched off within this time of each other stop together. */
export const lingerMs = 15_000

/** Terminates ordinary pods first, then the critical pods that they may depend on. */
export async function terminatePods(
  workers: PodWorker[],
  { totalMs, criticalMs }: ShutdownGrace,
  clock: WorkerContext['clock'],
): Promise<void> {
  for (const areCritical of [false, true]) {
    const group = workers.filter(({ pod, claim }) => claim && isCritical(pod) === areCritical)
    const ms = areCritical ? criticalMs : totalMs - criticalMs
    for (const podWorker of group) {
      const ownMs = (podWorker.pod.spec!.terminationGracePeriodSeconds ?? 30) * 1000
      podWorker.memory.podFailure ??= { ...shutdownFailure, deadlineMs: clock.nowMs() + Math.min(ms, ownMs) }
      podWorker.memory.departure = undefined
      podWorker.wake()
    }
    await waitUntil(() => !group.some(({ runtime }) => runtime.containers.some(isAlive)), ms)
    await waitUntil(() => group.every(({ memory }) => memory.released), settleMs)
  }
}

/** Delays a poweroff or reboot, to take the server out of service, stop its pods and hand over its volumes. */
export class GracefulShutdown {
  /** Problems that prevent graceful shutdown. */
  warnings: Warning[] = []
  readonly #stopping = new AbortController()

  /** @param tell triggers a node status update */
  constructor(
    readonly parts: WorkerContext,
    readonly podWorkers: PodWorkers,
    readonly grace: ShutdownGrace | undefined,
    readonly tell: () => void,
    readonly departure?: () => Promise<Departure>,
  ) {}

  /** An agent that was started by hand leaves the host's logind alone, unless it has a grace period. */
  start(): void {
    if (this.#failsPods || isService()) void this.#watch()
  }

  get #failsPods(): boolean {
    return (this.grace?.totalMs ?? 0) > 0
  }

  get #time(): { totalMs: number; podsMs: number } {
    const podsMs = this.#failsPods ? this.grace!.totalMs + 2 * settleMs : defaultPodsMs
    return { totalMs: podsMs + volumesMs, podsMs }
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
  }

  async #watch(): Promise<void> {
    const { signal } = this.#stopping
    const { parts } = this
    while (!signal.aborted) {
      const hasFailed = this.warnings.length > 0
      try {
        // A shutdown can be cancelled.
        const isUnderWay = await isShuttingDown()
        parts.isShuttingDown = isUnderWay && this.#failsPods
        if (!isUnderWay) {
          if (parts.isLeaving) await this.#cancel()
          await ensureInhibitDelay(writeMs + lingerMs + leaveMs + this.#time.totalMs + defaultCriticalMs + 3 * settleMs)
          this.warnings = []
          await inhibitShutdown((isReboot) => this.#prepare(isReboot), signal)
        }
      } catch (error) {
        if (!parts.isShuttingDown && !parts.isLeaving)
          this.warnings = [gracefulShutdownUnavailable(runtimeMessage(error))]
      }
      // The sleep rejects only when the signal is aborted, which ends the loop.
      await sleep(hasFailed ? msUntilNextSweep() : retryMs, undefined, { signal }).catch(() => {})
    }
  }

  async #prepare(isReboot: boolean): Promise<void> {
    const { parts, grace } = this
    const { replicated } = parts.volumes.drivers
    parts.log.info('the server is shutting down', { isReboot })
    parts.isLeaving = true
    this.tell()
    // With a period of 0s, systemd stops the pods. Those of replicated volumes serve until the handover stops them.
    const active = () => (grace?.totalMs === 0 ? [] : this.podWorkers.all().filter(({ claim }) => claim))
    const ordinary = () => active().filter(({ pod, uid }) => !isCritical(pod) && !replicated.isUsedBy(uid))
    await this.#leave(ordinary, isReboot).catch((error: unknown) =>
      parts.log.warn('the shutdown continues without moving clients and pods', { error: runtimeMessage(error) }),
    )
    parts.log.info('stopping the pods for the shutdown')
    if (this.#failsPods) {
      parts.isShuttingDown = true
      this.tell()
      const terminated = terminatePods(this.podWorkers.all(), grace!, parts.clock)
      await Promise.all([terminated, replicated.provider?.shutDown(this.#time, terminated)])
      return
    }
    const stop = (workers: PodWorker[], ms: number) => Promise.all(workers.map((one) => stopContainers(parts, one, ms)))
    const stopped = stop(ordinary(), defaultPodsMs)
    // Applications may need their database in order to stop, and would slow its handover down.
    await Promise.race([stopped, sleep(settleMs)])
    await Promise.all([stopped, replicated.provider?.shutDown(this.#time)])
    // A StatefulSet waits until its pod is gone, and a CSI driver may be needed for that.
    await waitUntil(() => !this.podWorkers.all().some(({ pod }) => pod.metadata!.deletionTimestamp), settleMs)
    await stop(active(), defaultCriticalMs)
    parts.log.info('the pods have stopped for the shutdown')
  }

  async #leave(workers: () => PodWorker[], isReboot: boolean): Promise<void> {
    const lingered = this.parts.volumes.drivers.replicated.provider?.linger(isReboot ? 0 : lingerMs)
    const departure = await this.departure?.()
    await waitUntil(() => departure?.isAnnounced() ?? true, writeMs)
    departure?.divert(true)
    const movable = () => departure?.movable(workers().map(({ pod }) => pod)) ?? []
    if (!isReboot) await Promise.all([lingered, waitUntil(() => movable().length === 0, lingerMs, 1000)])
    await leave(this.parts, workers(), movable(), departure)
  }

  async #cancel(): Promise<void> {
    this.parts.isLeaving = false
    this.tell()
    const departure = await this.departure?.()
    departure?.divert(false)
    this.parts.volumes.drivers.replicated.provider?.resume()
    for (const worker of this.podWorkers.all()) {
      worker.memory.departure = worker.memory.suspension = undefined
      worker.wake()
    }
  }
}
