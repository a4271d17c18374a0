import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type ContainerState, isAlive, isSidecar } from '../../model/state.ts'
import type { Action, Plan, PlanInput } from './action.ts'

/** The grace period of pods whose object is gone: a forced deletion should not wait. */
const goneGraceSeconds = 1
/** Upstream's immediateEvictionGracePeriodSeconds. */
const evictedGraceSeconds = 1

/**
 * Plans a pod's termination: containers, then sidecars in reverse order, then the sandbox. With `remove`, all remaining
 * state is deleted too. Otherwise exited containers are kept for their logs until the object is deleted or the disk
 * runs low.
 */
export function planTermination(input: PlanInput, { remove }: { remove: boolean }): Plan {
  const { runtime, memory } = input
  const alive = runtime.containers.filter((container) => isAlive(container))
  if (alive.length > 0) {
    const { graceMs, deadlineMs } = grace(input)
    const next = nextToEnd(input.pod, alive)
    const actions = alive.flatMap((container): Action[] => {
      if (next.includes(container)) return kill(input, container, graceMs, deadlineMs)
      const { id, name } = container
      return memory.stops.has(id) ? [] : [{ type: 'announceStop', id, name, graceSeconds: Math.ceil(graceMs / 1000) }]
    })
    return { stage: 'terminating', actions }
  }
  const ready = runtime.sandboxes.filter((sandbox) => sandbox.ready)
  if (ready.length > 0) {
    return { stage: 'terminating', actions: ready.map(({ id }) => ({ type: 'stopSandbox', id })) }
  }
  const actions: Action[] = []
  if (remove || memory.isReclaimed) {
    for (const { id } of runtime.containers) actions.push({ type: 'removeContainer', id })
    for (const { id } of runtime.sandboxes) actions.push({ type: 'removeSandbox', id })
  }
  if (!memory.released) actions.push({ type: 'release' })
  if (remove) actions.push({ type: 'forget' })
  return { stage: 'terminated', actions }
}

/** Stops only the containers. The pod keeps its phase and its emptyDir volumes. */
export function planSuspension(input: PlanInput): Plan {
  const isRunning = input.runtime.containers.some(isAlive)
  return isRunning ? planTermination(input, { remove: false }) : { stage: 'terminating', actions: [] }
}

function grace({ pod, gone, memory, nowMs }: PlanInput): { graceMs: number; deadlineMs: number } {
  const { deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata!
  if (gone) return { graceMs: goneGraceSeconds * 1000, deadlineMs: nowMs + goneGraceSeconds * 1000 }
  const seconds = deletionGracePeriodSeconds ?? pod.spec!.terminationGracePeriodSeconds ?? 30
  const endMs = (memory.podFailure ?? memory.suspension)?.deadlineMs
  if (endMs !== undefined && !(Date.parse(deletionTimestamp ?? '') < endMs)) {
    return { graceMs: Math.max(0, endMs - nowMs), deadlineMs: endMs }
  }
  if (!deletionTimestamp && memory.podFailure !== undefined) {
    return { graceMs: evictedGraceSeconds * 1000, deadlineMs: nowMs + evictedGraceSeconds * 1000 }
  }
  if (!deletionTimestamp) return { graceMs: seconds * 1000, deadlineMs: nowMs + seconds * 1000 }
  // deletionTimestamp is the end of the grace period; a restarted agent must not grant the period again.
  const deadlineMs = Math.min(Date.parse(deletionTimestamp), nowMs + seconds * 1000)
  // A sidecar gets SIGTERM even if the other containers have used up the period.
  return { graceMs: Math.max(1000, deadlineMs - nowMs), deadlineMs }
}

/** Ordinary containers together; when they have ended, sidecars in reverse order. Upstream: terminationOrdering. */
function nextToEnd(pod: Pod, alive: ContainerState[]): ContainerState[] {
  const sidecars = (pod.spec!.initContainers ?? []).filter((container) => isSidecar(container)).map(({ name }) => name)
  const ordinary = alive.filter(({ name }) => !sidecars.includes(name))
  if (ordinary.length > 0) return ordinary
  const last = alive.reduce((a, b) => (sidecars.indexOf(b.name) > sidecars.indexOf(a.name) ? b : a))
  return [last]
}

function kill({ memory, nowMs }: PlanInput, container: ContainerState, graceMs: number, deadlineMs: number): Action[] {
  const begun = memory.kills.get(container.id)
  // Kill again only if the grace period was shortened (kubectl delete --force or --grace-period). An expired period, as
  // for a sidecar after the other containers used it up, cannot be shortened.
  if (begun && Math.max(deadlineMs, nowMs) >= begun.deadlineMs - 1000) return []
  const message = `Stopping container ${container.name}`
  const graceSeconds = Math.ceil(graceMs / 1000)
  return [{ type: 'killContainer', id: container.id, name: container.name, graceSeconds, reason: 'Killing', message }]
}
