import type { AllocationCheckpoint } from '../hardware/allocation/checkpoint.ts'
import type { PodWorker } from './pod-worker.ts'

/** After a change of the hardware: pods that wait for some try again at once, and those that have some tell how it is. */
export function wakeAffectedPods(actors: readonly PodWorker[], holdings: AllocationCheckpoint): void {
  for (const actor of actors) {
    const { sandboxFailure, failures } = actor.memory
    if (!sandboxFailure?.isForHardware && !holdings.all.has(actor.uid)) continue
    for (const failure of [sandboxFailure, ...failures.values()]) if (failure) failure.retryAtMs = 0
    actor.wake()
  }
}
