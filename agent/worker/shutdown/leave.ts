/** Takes a server's pods out of service before they are stopped. See DESIGN.md. */
import { pods as podsRef } from '../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorker } from '../pod/pod-worker.ts'

/** The part of a shutdown that concerns the rest of the node and the cluster. */
export interface Departure {
  /** Lets other servers take the addresses, the routes and the leadership. False undoes it. */
  divert(isShuttingDown: boolean): void
  /** Whether the scheduler avoids this node, or no pod can move anyway. */
  isAnnounced(): boolean
  /** The pods that a controller would replace on a neighbour that stays on. */
  movable(pods: readonly Pod[]): Move[]
  /** Whether the pod's controller has a ready pod on a server that stays on. */
  isReplaced(pod: Pod): boolean
}

export interface Move {
  pod: Pod
  /** The replacement may run while this pod still serves. */
  mayOverlap: boolean
}

/** For a write that has no quorum. */
export const writeMs = 3000
const replaceMs = 30_000
/** For the rules and proxies of other nodes, the address election, and connections that are just being opened. */
const divertMs = 2000
export const leaveMs: number = 2 * writeMs + replaceMs + divertMs

export async function waitUntil(isDone: () => boolean, limitMs: number, everyMs = 100): Promise<void> {
  for (const endMs = performance.now() + limitMs; !isDone() && performance.now() < endMs;) await Bun.sleep(everyMs)
}

/** Deletes the pods that can move, and makes the others unready. No container is stopped meanwhile. */
export async function leave(
  parts: WorkerContext,
  workers: PodWorker[],
  moves: Move[],
  departure?: Departure,
): Promise<void> {
  const mark = (state: 'serving' | 'unready'): void => {
    for (const worker of workers) {
      worker.memory.departure = state
      worker.wake()
    }
  }
  const remove = async (mayOverlap: boolean): Promise<Pod[]> => {
    const deleted: Pod[] = []
    const deleteOne = async ({ pod }: Move): Promise<void> => {
      const { namespace, name, uid } = pod.metadata!
      const gracePeriodSeconds = (pod.spec!.terminationGracePeriodSeconds ?? 30) + leaveMs / 1000
      await parts.client.resource(podsRef, namespace).delete(name!, { gracePeriodSeconds, preconditions: { uid } })
      deleted.push(pod)
    }
    // A pod that was not deleted starts again after the boot, or fails over.
    const all = Promise.allSettled(moves.filter((move) => move.mayOverlap === mayOverlap).map(deleteOne))
    await Promise.race([all, Bun.sleep(writeMs)])
    return deleted
  }
  mark('serving')
  const deleted = await remove(true)
  await waitUntil(() => deleted.every((pod) => departure?.isReplaced(pod)), replaceMs)
  mark('unready')
  await Promise.all([remove(false), Bun.sleep(divertMs)])
}
