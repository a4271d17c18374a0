import { setTimeout as sleep } from 'node:timers/promises'
import type { Warning } from '../../framework/warning.ts'
import { isCritical } from '../model/critical-pod.ts'
import { isAlive } from '../model/state.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorker } from '../pod/pod-worker.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import { ensureInhibitDelay, inhibitShutdown, isShuttingDown } from './inhibitor-lock.ts'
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

const podFailure = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
  isDisruption: true,
}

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
      podWorker.memory.podFailure ??= { ...podFailure, deadlineMs: clock.nowMs() + Math.min(ms, ownMs) }
      podWorker.wake()
    }
    await until(() => !group.some(({ runtime }) => runtime.containers.some(isAlive)), ms)
    await until(() => group.every(({ memory }) => memory.released), settleMs)
  }
}

/** Terminates pods gracefully before the server powers off or reboots, so that they are re-created elsewhere. */
export class GracefulShutdown {
  /** Problems that prevent graceful shutdown. */
  warnings: Warning[] = []
  readonly #stopping = new AbortController()

  /** @param tell triggers a node status update */
  constructor(
    readonly parts: WorkerContext,
    readonly podWorkers: PodWorkers,
    readonly grace: ShutdownGrace,
    readonly tell: () => void,
  ) {}

  start(): void {
    void this.#watch()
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
        parts.isShuttingDown = await isShuttingDown()
        if (!parts.isShuttingDown) {
          await ensureInhibitDelay(grace.totalMs + 2 * settleMs)
          this.warnings = []
          await inhibitShutdown(() => this.#prepare(), signal)
        }
      } catch (error) {
        if (!parts.isShuttingDown) this.warnings = [gracefulShutdownUnavailable(runtimeMessage(error))]
      }
      // The sleep rejects only when the signal is aborted, which ends the loop.
      await sleep(retryMs, undefined, { signal }).catch(() => {})
    }
  }

  async #prepare(): Promise<void> {
    const { parts } = this
    parts.log.info('the server is shutting down: terminating its pods')
    parts.isShuttingDown = true
    this.tell()
    await terminatePods(this.podWorkers.all(), this.grace, parts.clock)
    await parts.volumes.drivers.replicated.provider?.shutDown()
  }
}
