import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { PodRuntimeState, PodWorkerState } from '../../model/state.ts'
import type { ContainerResize } from './resize.ts'

/** What a plan follows from. */
export interface PlanInput {
  /** The object as last seen. */
  pod: Pod
  /** The object is gone from the API: what still runs is ended. */
  gone: boolean
  runtime: PodRuntimeState
  memory: PodWorkerState
  nowMs: number
}

/** One step towards what a pod should be. */
export type Action =
  | { type: 'prepareVolumes' }
  | { type: 'createSandbox'; attempt: number }
  | { type: 'stopSandbox'; id: string }
  | { type: 'removeSandbox'; id: string }
  | { type: 'pullImage'; container: Container }
  | { type: 'startContainer'; container: Container; attempt: number; sandboxId: string }
  | {
      type: 'killContainer'
      id: string
      name: string
      graceSeconds: number
      reason: string
      message: string
      isReplacement?: boolean
    }
  /** Gives running containers, and the pod's own cgroup, what the pod is to have. */
  | { type: 'resize'; containers: ContainerResize[] }
  | { type: 'removeContainer'; id: string }
  /** Give back volumes and cgroups. */
  | { type: 'release' }
  /** The last: no trace is left, the object goes. */
  | { type: 'forget' }

export interface Plan {
  /** `terminated`: nothing of it runs any more, and the final status is to be written before the actions are done. */
  stage: 'running' | 'terminating' | 'terminated'
  /** To be done in this order. */
  actions: Action[]
  /** When to plan again though nothing happened. */
  wakeAtMs?: number
}
