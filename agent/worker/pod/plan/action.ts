import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { PodRuntimeState, PodWorkerState } from '../../model/state.ts'
import type { ContainerResize } from './resize.ts'

/** The inputs of a plan. */
export interface PlanInput {
  /** The object as last seen. */
  pod: Pod
  /** The pod was deleted from the API, so everything still running is stopped. */
  gone: boolean
  runtime: PodRuntimeState
  memory: PodWorkerState
  nowMs: number
}

/** One step towards a pod's desired state. */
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
  /** Runs the preStop hook of a sidecar that must wait for other containers before it gets its signal. */
  | { type: 'announceStop'; id: string; name: string; graceSeconds: number }
  /** Applies the allocated resources to running containers and the pod's cgroup. */
  | { type: 'resize'; containers: ContainerResize[] }
  | { type: 'removeContainer'; id: string }
  /** Releases volumes and cgroups. */
  | { type: 'release' }
  /** The last action: removes all remaining state and deletes the object. */
  | { type: 'forget' }

export interface Plan {
  /** `terminated`: nothing runs any more, and the final status must be written before the actions are executed. */
  stage: 'running' | 'terminating' | 'terminated'
  /** To be done in this order. */
  actions: Action[]
  /** When to plan again if no event arrives. */
  wakeAtMs?: number
}
