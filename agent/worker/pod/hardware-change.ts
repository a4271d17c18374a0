import type { AllocationCheckpoint } from '../hardware/allocation/checkpoint.ts'
import type { PodWorker } from './pod-worker.ts'

/**
 * Called after a hardware change: pods that wait for hardware retry at once, and pods that hold hardware update their
 * status.
 */
export function wakeAffectedPods(workers: readonly PodWorker[], holdings: AllocationCheckpoint): void {
  for (const podWorker of workers) {
    const { sandboxFailure, failures } = podWorker.memory
    if (!sandboxFailure?.isForHardware && !holdings.all.has(podWorker.uid)) continue
    for (const failure of [sandboxFailure, ...failures.values()]) if (failure) failure.retryAtMs = 0
    podWorker.wake()
  }
}
