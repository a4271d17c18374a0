import { setTimeout as sleep } from 'node:timers/promises'
import type { Warning } from '../../framework/warning.ts'
import { isCritical } from '../model/critical-pod.ts'
import { isAlive } from '../model/state.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorker } from '../pod/pod-worker.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import { ensureInhibitDelay, inhibitShutdown, isService, isShuttingDown } from './inhibitor-lock.ts'
import { shutdownFailure } from './pod-suspension.ts'
import { gracefulShutdownUnavailable } from './warnings.ts'

/**
 * How long pods have to terminate before the server shuts down, and the part of that time reserved for critical pods.
 */
export interface ShutdownGrace {
  totalMs: number
  criticalMs: number
}

const retryMs = 10_000
const checkMs = 100
/**
 * Extra time after each group's grace period for the kill, the final status and the volumes. Without quorum it is
 * waited out in full.
 */
const settleMs = 5000

/** For the pods of replicated volumes, unless a grace period is set. */
const defaultPodsMs = 30_000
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
  const until = async (isDone: () => boolean, ms: number) => {
    for (const endMs = clock.monotonicMs() + ms; !isDone() && clock.monotonicMs() < endMs; ) await sleep(checkMs)
  }
  for (const areCritical of [false, true]) {
    const group = workers.filter(({ pod, claim }) => claim && isCritical(pod) === areCritical)
    const ms = areCritical ? criticalMs : totalMs - criticalMs
    for (const podWorker of group) {
      const ownMs = (podWorker.pod.spec!.terminationGracePeriodSeconds ?? 30) * 1000
      podWorker.memory.podFailure ??= { ...shutdownFailure, deadlineMs: clock.nowMs() + Math.min(ms, ownMs) }
      podWorker.wake()
    }
    await until(() => !group.some(({ runtime }) => runtime.containers.some(isAlive)), ms)
    await until(() => group.every(({ memory }) => memory.released), settleMs)
  }
}

/** Delays a poweroff or reboot, to hand over replicated volumes and, with a grace period, to terminate all pods. */
export class GracefulShutdown {
  /** Problems that prevent graceful shutdown. */
  warnings: Warning[] = []
  readonly #stopping = new AbortController()
  #watching: Promise<void> | undefined
  #isPrepared = false

  /** @param tell triggers a node status update */
  constructor(
    readonly parts: WorkerContext,
    readonly podWorkers: PodWorkers,
    readonly grace: ShutdownGrace | undefined,
    readonly tell: () => void,
  ) {}

  start(): void {
    if (this.grace) this.#watching ??= this.#watch()
  }

  /** An agent that was started by hand leaves the host's logind alone. */
  includeVolumes(): void {
    this.#watching ??= isService() ? this.#watch() : Promise.resolve()
  }

  get #time(): { totalMs: number; podsMs: number } {
    const podsMs = this.grace ? this.grace.totalMs + 2 * settleMs : defaultPodsMs
    return { totalMs: podsMs + volumesMs, podsMs }
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
  }

  async #watch(): Promise<void> {
    const { signal } = this.#stopping
    const { parts, grace } = this
    while (!signal.aborted) {
      try {
        // A shutdown can be cancelled.
        const isUnderWay = await isShuttingDown()
        parts.isShuttingDown = isUnderWay && grace !== undefined
        if (!isUnderWay) {
          if (this.#isPrepared) parts.volumes.drivers.replicated.provider?.resume()
          this.#isPrepared = false
          await ensureInhibitDelay(lingerMs + this.#time.totalMs)
          this.warnings = []
          await inhibitShutdown((isReboot) => this.#prepare(isReboot), signal)
        }
      } catch (error) {
        if (!parts.isShuttingDown && !this.#isPrepared)
          this.warnings = [gracefulShutdownUnavailable(runtimeMessage(error))]
      }
      // The sleep rejects only when the signal is aborted, which ends the loop.
      await sleep(retryMs, undefined, { signal }).catch(() => {})
    }
  }

  async #prepare(isReboot: boolean): Promise<void> {
    const { parts, grace } = this
    parts.log.info(`the server is shutting down: ${grace ? 'terminating its pods' : 'releasing its volumes'}`, {
      isReboot,
    })
    this.#isPrepared = true
    if (!isReboot) await parts.volumes.drivers.replicated.provider?.linger(lingerMs)
    parts.isShuttingDown = grace !== undefined
    if (grace) this.tell()
    const terminated = grace && terminatePods(this.podWorkers.all(), grace, parts.clock)
    await Promise.all([terminated, parts.volumes.drivers.replicated.provider?.shutDown(this.#time, terminated)])
  }
}
