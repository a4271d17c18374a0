import { within } from '../../../mesh/clock/deadline.ts'
import type { ContainerState, PodWorkerState } from '../model/state.ts'
import { callTimeoutMs, isNotFound, runtimeMessage } from '../runtime/connection.ts'
import { runPreStop } from './container-hooks.ts'
import type { PodContext } from './context/pod-context.ts'
import type { Action } from './plan/action.ts'

export const stopMarginMs = 120_000
const retryMs = 1000
/** As upstream, a container gets this time after SIGTERM even if its preStop hook has used up the grace period. */
const minGraceSeconds = 2

type Kill = Extract<Action, { type: 'killContainer' }>

/** Records the event and starts the preStop hook, once for each container. Resolves when the hook has ended. */
export function announceStop(
  context: PodContext,
  { id, name, graceSeconds }: Pick<Kill, 'id' | 'name' | 'graceSeconds'>,
  { reason, message } = { reason: 'Killing', message: `Stopping container ${name}` },
): Promise<void> {
  const { stops } = context.memory
  if (!stops.has(id)) {
    context.event('Normal', reason, message, name)
    // The runtime's times come from the machine's clock.
    stops.set(id, { beganAtMs: Date.now(), hook: runPreStop(context, id, name, graceSeconds) })
  }
  return stops.get(id)!.hook
}

/** A container's exit also fails its hooks and probes, so a stop can begin for one that has finished its work. */
export function wasStopped({ stops }: PodWorkerState, { id, finishedAtMs }: ContainerState): boolean {
  return finishedAtMs >= (stops.get(id)?.beganAtMs ?? Number.POSITIVE_INFINITY)
}

/** Stops a container within its grace period, and then wakes the pod's worker. Never rejects. */
export async function stopContainer(context: PodContext, kill: Kill): Promise<void> {
  const { parts, memory } = context
  const { id, name, graceSeconds } = kill
  const entry = { deadlineMs: parts.clock.nowMs() + graceSeconds * 1000 }
  memory.kills.set(id, entry)
  const hook = announceStop(context, kill, kill)
  // A hook that is late does not delay the signal.
  await within(callTimeoutMs(graceSeconds * 1000), hook, () => new Error('late')).catch(() => {})
  const leftSeconds = Math.min(graceSeconds, Math.ceil((entry.deadlineMs - parts.clock.nowMs()) / 1000))
  const seconds = graceSeconds === 0 ? 0 : Math.max(minGraceSeconds, leftSeconds)
  try {
    const options = { timeoutMs: callTimeoutMs(seconds * 1000 + stopMarginMs) }
    await parts.connection.runtime.stopContainer({ containerId: id, timeout: BigInt(seconds) }, options)
  } catch (error) {
    if (!isNotFound(error)) {
      parts.log.warn('container not stopped, trying again', { container: name, error: runtimeMessage(error) })
      context.event('Warning', 'FailedKillPod', `Failed to stop container ${name}: ${runtimeMessage(error)}`)
      // The next attempt repeats it.
      await parts.volumes.drivers.shares.abortIfSilent(context.pod.metadata!.uid!).catch(() => {})
      await Bun.sleep(retryMs)
    }
  }
  if (memory.kills.get(id) === entry) memory.kills.delete(id)
  context.wake()
}
