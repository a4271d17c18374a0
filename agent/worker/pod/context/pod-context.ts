import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { PodRuntimeState, PodWorkerState } from '../../model/state.ts'
import type { WorkerContext } from './worker-context.ts'

/** The part of a PodWorker that its executor, image puller and resizer use. */
export interface PodContext {
  parts: WorkerContext
  readonly pod: Pod
  readonly memory: PodWorkerState
  readonly runtime: PodRuntimeState
  /** Something changed: plan again. */
  wake(): void
  event(type: 'Normal' | 'Warning', reason: string, message: string, container?: string): void
  forgotten(): void
}
