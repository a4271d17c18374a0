import { existsSync } from 'node:fs'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import type { WorkerContext } from './pod/context/worker-context.ts'
import type { PodWorker } from './pod/pod-worker.ts'

/** A pod of this node that uses a PVC and has a cgroup, so that it may have processes. */
export interface VolumeUser {
  pod: Pod
  isWriter: boolean
  /** The names of its running containers. */
  running: string[]
  /** The cgroup file that freezes the whole pod: `cgroup.freeze`, or `freezer.state` with cgroup v1. */
  freezer: string
  /** Ignores the pod's probes until the returned function is called. */
  pauseProbes(): () => void
}

/** What backups and restores need of the pods of this node. */
export interface VolumeUsers {
  of(namespace: string, claim: string): VolumeUser[]
  /** Ends the back-off of the pods that failed to mount the PVC. */
  retryMounts(namespace: string, claim: string): void
}

export function volumeUsers(parts: WorkerContext, all: () => PodWorker[]): VolumeUsers {
  const usesOf = ({ spec }: Pod, claim: string) =>
    (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: use }) => (use?.claimName === claim ? use : []))
  const workersOf = (namespace: string, claim: string) =>
    all().filter(({ pod }) => pod.metadata?.namespace === namespace && usesOf(pod, claim).length > 0)
  return {
    of: (namespace, claim) =>
      workersOf(namespace, claim)
        .map((worker) =>
          userOf(
            parts,
            worker,
            usesOf(worker.pod, claim).some(({ readOnly }) => !readOnly),
          ),
        )
        .filter(({ running, freezer }) => running.length > 0 || existsSync(freezer)),
    retryMounts(namespace, claim) {
      for (const worker of workersOf(namespace, claim)) retryMounts(worker)
    },
  }
}

export function userOf({ cgroups, prober }: WorkerContext, { pod, runtime }: PodWorker, isWriter: boolean): VolumeUser {
  return {
    pod,
    isWriter,
    running: runtime.containers.filter(({ state }) => state === 'running').map(({ name }) => name),
    freezer: cgroups.freezerOf(pod),
    pauseProbes: () => prober.pause(pod.metadata!.uid!),
  }
}

export function retryMounts(worker: PodWorker): void {
  if (worker.memory.volumes.state === 'failed') worker.memory.volumes.retryAtMs = 0
  worker.wake()
}
