/** Lets features keep a pod from starting on this node, and stop a pod that must not run. */
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'

/** Shown in the status of the pod's waiting containers. */
export interface Hold {
  reason: string
  message: string
}

export interface PodGate {
  /**
   * While it returns a hold, the pod gets no volume, sandbox or container. Running containers are not affected. Call
   * `worker.wakeHeld` when the result may have changed.
   */
  hold(pod: Pod, isRunning: boolean): Hold | undefined
  /** Whether the worker must keep this pod although the API lacks it. */
  keeps?(pod: LocalPod): boolean
  /** Called whenever the state of a local pod may have changed. */
  podsChanged?(): void
}

/** A pod that this node runs or is about to run, or of which its runtime has remains. */
export interface LocalPod {
  uid: string
  namespace: string
  name: string
  /** It has a ready sandbox or a running container. */
  isRunning: boolean
  /** The last object that the worker saw. Absent if it has seen none since the agent started, or if the pod was removed. */
  pod?: Pod
  /** Why the runtime or the pod network has failed to create its sandbox, until an attempt succeeds. */
  sandboxError?: string | undefined
}

export interface GatedWorker {
  /** Undefined until the runtime has been read. */
  localPods(): LocalPod[] | undefined
  wakeHeld(): void
  /** The cgroup file that freezes the pod, once it has a sandbox. */
  freezerOf(pod: Pod): string
  /** Kills and removes the pod's containers. If the API still has the pod, it must pass the gates again. */
  kill(uid: string): void
}

/** Features that start before the worker add their gates. Edge nodes have none. */
export class PodGates {
  readonly gates = new Set<PodGate>()
  /** Set by the worker while it runs. */
  worker: GatedWorker | undefined
  /** Whether this node is the primary of a volume whose standby has waived its failover. It then ties pods to the node, as a folder does. */
  staysHere: (volume: string) => boolean = () => false

  hold(pod: Pod, isRunning: boolean): Hold | undefined {
    return [...this.gates].map((gate) => gate.hold(pod, isRunning)).find(Boolean)
  }

  keeps(pod: LocalPod): boolean {
    return [...this.gates].some((gate) => gate.keeps?.(pod))
  }

  podsChanged(): void {
    for (const gate of this.gates) gate.podsChanged?.()
  }
}
