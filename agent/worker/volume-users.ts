import { existsSync } from 'node:fs'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import type { WorkerContext } from './pod/context/worker-context.ts'
import type { PodWorker } from './pod/pod-worker.ts'
import { hostPathsOf, isWithin, realPathOf } from './volume/host-path.ts'

/** A pod of this node that uses a PVC and has a cgroup, so that it may have processes. */
export interface VolumeUser {
  pod: Pod
  isWriter: boolean
  /** The names of its running containers. */
  running: string[]
  /** A container has not exited, although its grace period is over. */
  isKilled?: boolean
  /** The cgroup file that freezes the whole pod: `cgroup.freeze`, or `freezer.state` with cgroup v1. */
  freezer: string
  /** Ignores the pod's probes until the returned function is called. */
  pauseProbes(): () => void
}

/** What backups and restores need of the pods of this node. */
export interface VolumeUsers {
  /** With `hostPath`, the pods that mount this directory, a part of it or a parent instead. It must have no symbolic links. */
  of(namespace: string, claim: string, hostPath?: string): VolumeUser[]
  /** Ends the back-off of the pods that failed to mount the PVC. */
  retryMounts(namespace: string, claim: string): void
}

export function volumeUsers(parts: WorkerContext, all: () => PodWorker[]): VolumeUsers {
  const workersOf = (namespace: string) => all().filter(({ pod }) => pod.metadata?.namespace === namespace)
  return {
    of: (namespace, claim, hostPath) =>
      workersOf(namespace)
        .flatMap((worker) => {
          const uses = usesOf(worker.pod, claim, hostPath)
          return uses.length > 0 ? userOf(parts, worker, uses.includes('write')) : []
        })
        .filter(({ running, freezer }) => running.length > 0 || existsSync(freezer)),
    retryMounts(namespace, claim) {
      for (const worker of workersOf(namespace)) if (usesOf(worker.pod, claim).length > 0) retryMounts(worker)
    },
  }
}

function usesOf({ spec }: Pod, claim: string, hostPath?: string): ('read' | 'write')[] {
  if (hostPath === undefined)
    return (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: use }) =>
      use?.claimName === claim ? (use.readOnly ? 'read' : 'write') : [],
    )
  return hostPathsOf(spec!).flatMap(({ path, isWriter }) => {
    const real = realPathOf(path)
    return isWithin(real, hostPath) || isWithin(hostPath, real) ? (isWriter ? 'write' : 'read') : []
  })
}

/** The runtime may extend a grace period by 2 s. */
const exitMs = 5000

export function userOf(
  { cgroups, prober, clock }: WorkerContext,
  { pod, runtime, memory }: PodWorker,
  isWriter: boolean,
): VolumeUser {
  return {
    pod,
    isWriter,
    running: runtime.containers.filter(({ state }) => state === 'running').map(({ name }) => name),
    isKilled: memory.kills.values().some(({ deadlineMs }) => clock.nowMs() > deadlineMs + exitMs),
    freezer: cgroups.freezerOf(pod),
    pauseProbes: () => prober.pause(pod.metadata!.uid!),
  }
}

export function retryMounts(worker: PodWorker): void {
  if (worker.memory.volumes.state === 'failed') worker.memory.volumes.retryAtMs = 0
  worker.wake()
}
