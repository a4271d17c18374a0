/** Devices of claims count towards the extended resource of their class too, or a claim would be a way around its quota. */

import type { ResourceClaim } from '../generated/types/resource-v1.ts'
import { classResourcePrefix, isExtendedClaim, podClaimName } from '../resource-claims.ts'
import { type Amounts, addTo, growth, type Sum } from './amounts.ts'
import type { EvaluatorContext } from './evaluator.ts'
import { podRequests } from './pod-resources.ts'

/** @param byClass how many devices the claim may come to */
export function classResourceUsage(claim: ResourceClaim, byClass: Amounts, around: EvaluatorContext): Amounts {
  const asked: Sum = new Map()
  for (const [name, amount] of byClass) {
    const resources = [classResourcePrefix + name, around.deviceClass(name)?.spec.extendedResourceName ?? []].flat()
    addTo(asked, new Map(resources.map((resource) => [resource, amount])))
  }
  return new Map([...growth(asked, paidByPod(claim, around))].map(([name, amount]) => [`requests.${name}`, amount]))
}

/** Anybody can write the annotation: it counts only while the claim serves nothing but its owner's extended resources. */
function paidByPod(claim: ResourceClaim, around: EvaluatorContext): Amounts {
  const { namespace = '', name, ownerReferences } = claim.metadata!
  const owner = isExtendedClaim(claim) ? ownerReferences?.find(({ controller }) => controller) : undefined
  const pod = owner && around.pod(namespace, owner.name)
  if (!pod || pod.metadata!.uid !== owner.uid) return new Map()
  const isNamed = pod.spec?.resourceClaims?.some((entry) => podClaimName(pod, entry) === name)
  return isNamed || claim.status?.reservedFor?.some(({ uid }) => uid !== owner.uid) ? new Map() : podRequests(pod)
}
