import { pods as podsRef } from '../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { unmountBelow } from '../host/mount.ts'
import { isAlive } from '../model/state.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorker } from '../pod/pod-worker.ts'
import { waitUntil } from './leave.ts'

export const shutdownFailure = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
  isDisruption: true,
}

/** The runtime gives a container at least 2 s after its preStop hook. */
const killMarginMs = 2500

/** Kills the pod's processes, and unmounts its volumes. It needs no container runtime. */
export async function killAndUnmount({ cgroups, volumes }: WorkerContext, uid: string): Promise<void> {
  const { replicated, shares } = volumes.drivers
  await cgroups.kill(uid)
  if (cgroups.hasProcesses(uid) && shares.list().some((mount) => mount.uid === uid)) {
    await shares.abortIfSilent(uid)
    await cgroups.kill(uid)
  }
  if (cgroups.hasProcesses(uid)) throw new Error(`the processes of pod ${uid} were killed, but have not exited yet`)
  unmountBelow([volumes.directoryOf(uid)])
  replicated.release(uid)
  await shares.release(uid)
}

/** Runs the preStop hooks and stops the containers within the pod's grace period, but at most `limitMs`. */
export async function stopContainers({ clock }: WorkerContext, worker: PodWorker, limitMs: number): Promise<void> {
  const { pod, memory, runtime } = worker
  const { terminationGracePeriodSeconds = 30, restartPolicy = 'Always' } = pod.spec!
  const ownMs = Math.min(limitMs, terminationGracePeriodSeconds * 1000)
  const deadlineMs = clock.nowMs() + ownMs
  memory.suspension = { deadlineMs }
  memory.departure = undefined
  // A Job that exits with 0 after SIGTERM has not succeeded.
  const isReplaced =
    restartPolicy === 'OnFailure' && pod.metadata!.ownerReferences?.some(({ controller }) => controller)
  if ((restartPolicy === 'Never' || isReplaced) && runtime.containers.some(isAlive))
    memory.podFailure ??= { ...shutdownFailure, deadlineMs }
  worker.wake()
  const endMs = clock.monotonicMs() + ownMs + killMarginMs
  while (!worker.isIdle && clock.monotonicMs() < endMs) await Bun.sleep(50)
}

/** Stops pods for a shutdown without failing them, so that they start again after the boot, even without a controller. */
export class PodSuspension {
  constructor(
    private readonly parts: WorkerContext,
    private readonly all: () => PodWorker[],
  ) {}

  /** This node's pods that have not finished. */
  pods(): Pod[] {
    return this.all().flatMap(({ claim, pod }) => (claim ? pod : []))
  }

  /** Stops the containers gracefully, with their preStop hooks, and unmounts the volumes. `cause` is the event of a restart. */
  async suspend(pods: readonly Pod[], graceMs: number, cause?: { reason: string; message: string }): Promise<void> {
    const suspend = async (worker: PodWorker): Promise<void> => {
      if (cause) worker.event('Warning', cause.reason, cause.message)
      await stopContainers(this.parts, worker, graceMs)
      worker.memory.volumes = { state: 'none' }
      await killAndUnmount(this.parts, worker.uid)
      // A container that is resumed in the killed sandbox would fail, and back off.
      if (cause) await waitUntil(() => !worker.isRunning, 2 * killMarginMs)
    }
    await Promise.all(this.#workersOf(pods).map(suspend))
  }

  /** Deletes suspended pods at once, so that their controllers replace them during the cleanup. Repeat it until it returns true. */
  async remove(pods: readonly Pod[]): Promise<boolean> {
    const left = this.#workersOf(pods).filter(({ isGone }) => !isGone)
    await Promise.allSettled(
      left.map(async ({ uid, pod: { metadata } }) => {
        if (metadata!.deletionGracePeriodSeconds === 0) return
        await this.parts.client
          .resource(podsRef, metadata!.namespace)
          .delete(metadata!.name!, { gracePeriodSeconds: 0, preconditions: { uid } })
      }),
    )
    return left.length === 0
  }

  resume(pods?: readonly Pod[]): void {
    for (const worker of pods ? this.#workersOf(pods) : this.all()) {
      worker.memory.suspension = undefined
      worker.wake()
    }
  }

  #workersOf(pods: readonly Pod[]): PodWorker[] {
    return this.all().filter(({ uid }) => pods.some(({ metadata }) => metadata!.uid === uid))
  }
}
