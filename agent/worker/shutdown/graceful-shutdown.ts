import { setTimeout as sleep } from 'node:timers/promises'
import type { Warning } from '../../framework/warning.ts'
import { isCritical } from '../eviction/rank.ts'
import { isAlive } from '../model/state.ts'
import { gracefulShutdownUnavailable } from '../node/warnings.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorker } from '../pod/pod-worker.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import type { ShutdownGrace } from '../worker-options.ts'
import { ensureInhibitDelay, inhibitShutdown, isShuttingDown } from './inhibitor-lock.ts'

const retryMs = 10_000
const checkMs = 100
/** After each group's time, for the kill, the last status and the volumes; without a majority it passes in vain. */
const settleMs = 5000

const verdict = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
  isDisruption: true,
}

/** Ordinary pods first, then the critical ones, which they may need to the last. */
export async function terminatePods(
  actors: PodWorker[],
  { totalMs, criticalMs }: ShutdownGrace,
  clock: WorkerContext['clock'],
): Promise<void> {
  const until = async (isDone: () => boolean, ms: number) => {
    for (const endMs = clock.monotonicMs() + ms; !isDone() && clock.monotonicMs() < endMs; ) await sleep(checkMs)
  }
  for (const areCritical of [false, true]) {
    const group = actors.filter(({ pod, claim }) => claim && isCritical(pod) === areCritical)
    const ms = areCritical ? criticalMs : totalMs - criticalMs
    for (const actor of group) {
      const ownMs = (actor.pod.spec!.terminationGracePeriodSeconds ?? 30) * 1000
      actor.memory.verdict ??= { ...verdict, deadlineMs: clock.nowMs() + Math.min(ms, ownMs) }
      actor.wake()
    }
    await until(() => !group.some(({ runtime }) => runtime.containers.some(isAlive)), ms)
    await until(() => group.every(({ memory }) => memory.released), settleMs)
  }
}

/** Before the server powers off or reboots, its pods end as if they were deleted, and are made anew elsewhere. */
export class GracefulShutdown {
  /** What keeps it from working. */
  warnings: Warning[] = []
  readonly #stopping = new AbortController()

  /** @param tell has the node's status written */
  constructor(
    readonly parts: WorkerContext,
    readonly podSet: PodWorkers,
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
        // A shutdown can be called off.
        parts.isShuttingDown = await isShuttingDown()
        if (!parts.isShuttingDown) {
          await ensureInhibitDelay(grace.totalMs + 2 * settleMs)
          this.warnings = []
          await inhibitShutdown(() => this.#prepare(), signal)
        }
      } catch (error) {
        if (!parts.isShuttingDown) this.warnings = [gracefulShutdownUnavailable(runtimeMessage(error))]
      }
      await sleep(retryMs, undefined, { signal }).catch(() => {})
    }
  }

  async #prepare(): Promise<void> {
    const { parts } = this
    parts.log.info('the server shuts down: its pods are ended')
    parts.isShuttingDown = true
    this.tell()
    await terminatePods(this.podSet.all(), this.grace, parts.clock)
  }
}
