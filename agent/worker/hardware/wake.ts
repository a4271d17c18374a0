import type { PodActor } from '../pod/pod-actor.ts'
import type { Holdings } from './holdings.ts'

/** After a change of the hardware: pods that wait for some try again at once, and those that have some tell how it is. */
export function wakeConcerned(actors: readonly PodActor[], holdings: Holdings): void {
  for (const actor of actors) {
    const { sandboxFailure, failures } = actor.memory
    if (!sandboxFailure?.isForHardware && !holdings.all.has(actor.uid)) continue
    for (const failure of [sandboxFailure, ...failures.values()]) if (failure) failure.retryAtMs = 0
    actor.wake()
  }
}
