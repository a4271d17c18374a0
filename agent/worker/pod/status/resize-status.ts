import { timestamp } from '../../../../api/object/time.ts'
import type {
  Pod,
  PodCondition,
  PodStatus,
  ResourceRequirements,
} from '../../../../api/schema/generated/types/core-v1.ts'
import { textsOf } from '../../../../api/schema/quota/amounts.ts'
import { podLimits, podRequests } from '../../../../api/schema/quota/pod-resources.ts'
import type { ResizeState } from '../../model/state.ts'

/** Conditions that are present only while they are true. */
export const transientConditions = ['PodResizePending', 'PodResizeInProgress']

export function resizeConditions(pod: Pod, { pending, progress }: ResizeState, nowMs: number): PodCondition[] {
  const condition = (type: string, generation: number | undefined, reason?: string, message?: string): PodCondition => {
    const before = pod.status?.conditions?.find((known) => known.type === type)
    const lastTransitionTime = before?.lastTransitionTime ?? timestamp(nowMs)
    return { type, status: 'True', reason, message, lastTransitionTime, observedGeneration: generation }
  }
  return [
    ...(pending
      ? [
          condition(
            'PodResizePending',
            pending.generation,
            pending.isInfeasible ? 'Infeasible' : 'Deferred',
            pending.message,
          ),
        ]
      : []),
    ...(progress
      ? [condition('PodResizeInProgress', progress.generation, progress.error && 'Error', progress.error)]
      : []),
  ]
}

/** The allocated and actual pod-level resources. Upstream: convertToAPIPodLevelResourcesStatus. */
export function podLevelResources(
  { spec: allocated }: Pod,
  { spec }: Pod,
): Pick<PodStatus, 'resources' | 'allocatedResources'> {
  const [requests, limits] = [podRequests({ spec }), podLimits({ spec })].map(textsOf)
  const some = (amounts: Record<string, string>) => (Object.keys(amounts).length > 0 ? amounts : undefined)
  const resources: ResourceRequirements = { requests: some(requests!), limits: some(limits!) }
  return {
    allocatedResources: some(textsOf(podRequests({ spec: allocated }))),
    resources: JSON.parse(JSON.stringify(resources)),
  }
}
