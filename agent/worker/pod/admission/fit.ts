import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { RejectionError } from '../../model/admission-error.ts'
import { isCritical } from '../../model/critical-pod.ts'
import { wholeUnits } from '../../model/resources.ts'
import { describeInsufficientResource, insufficientResource, requestsOf } from './capacity.ts'

/**
 * Throws RejectionError if the pod does not fit beside the admitted pods. This happens to pods that bypassed the
 * scheduler by `nodeName` or a binding. Static and critical pods are always admitted. Upstream: predicateAdmitHandler.
 */
export function checkFit(pod: Pod, taken: readonly Pod[], allocatable: Readonly<Record<string, string>>): void {
  if (isCritical(pod)) return
  const capacity = wholeUnits(allocatable.pods) ?? Number.POSITIVE_INFINITY
  const lack =
    taken.length >= capacity
      ? { name: 'pods', requested: 1, used: taken.length, capacity }
      : insufficientResource(requestsOf(pod), taken.map(requestsOf), allocatable)
  if (lack !== undefined) throw new RejectionError(`OutOf${lack.name}`, describeInsufficientResource(lack))
}
