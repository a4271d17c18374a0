import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { isCritical } from '../../eviction/rank.ts'
import { wholeUnits } from '../../model/resources.ts'
import { describeInsufficientResource, insufficientResource, requestsOf } from './capacity.ts'
import { RejectionError } from './isolation.ts'

/**
 * Throws a RejectionError for a pod that the node has no room for beside those that it has taken: one that came past the
 * scheduler, by `nodeName` or a binding. Static and critical pods are always taken. Upstream: predicateAdmitHandler.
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
