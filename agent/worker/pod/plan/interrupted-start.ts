/**
 * When the agent is killed during a container's start, containerd cancels the start, kills the process and records the exit code 128. That is
 * the node's failure, and must not count as a crash or a restart. The error's text depends on the step that was cancelled, so such a start is
 * recognized by the fact that no agent has seen it fail. If the container itself is at fault, its next start fails in the same way.
 */
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type ContainerState, latest, type PodRuntimeState, type PodWorkerState } from '../../model/state.ts'
import { shouldRestart } from './restart.ts'

/** Turns each interrupted container into one that was only created, so that it starts again with the same restart count. */
export function undoInterruptedStarts(pod: Pod, { containers }: PodRuntimeState, memory: PodWorkerState): void {
  for (const container of [...(pod.spec!.initContainers ?? []), ...pod.spec!.containers]) {
    const state = latest(containers, container.name)
    if (state?.state !== 'exited' || state.reason !== 'StartError') continue
    if (memory.failures.has(container.name) || isInStatus(pod, state)) continue
    if (shouldRestart(pod, container, state) || !mayHaveRun(state)) state.state = 'created'
    else {
      const message = `The node's agent stopped while it started the container ${container.name}, which must not run twice`
      memory.podFailure ??= { reason: 'ContainerStatusUnknown', message, isDisruption: true }
    }
  }
}

function isInStatus({ status }: Pod, { id }: ContainerState): boolean {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
    .flatMap(({ state, lastState }) => [state?.terminated, lastState?.terminated])
    .some((ended) => ended?.containerID?.endsWith(`//${id}`))
}

/** The program runs only in the last step of a start. */
function mayHaveRun({ message }: ContainerState): boolean {
  return message.includes('failed to start containerd task')
}
