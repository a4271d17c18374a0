/** Which ResourceClaims a pod has: scheduler, controller and node have to agree on it. */
import type { Pod, PodResourceClaim } from './generated/types/core-v1.ts'
import type { ResourceClaim } from './generated/types/resource-v1.ts'

/** On claims that the scheduler has given devices, until they are taken back. */
export const claimFinalizer = 'resource.kubernetes.io/delete-protection'
/** On a claim that was created from a template: the name by which its pod refers to it. */
export const podClaimAnnotation = 'resource.kubernetes.io/pod-claim-name'
/** On the claim that stands for a pod's extended resources. */
export const extendedClaimAnnotation = 'resource.kubernetes.io/extended-resource-claim'
/** This prefix plus the name of a DeviceClass is an extended resource name. */
export const classResourcePrefix = 'deviceclass.resource.kubernetes.io/'

export const isExtendedClaim = ({ metadata }: ResourceClaim): boolean =>
  metadata?.annotations?.[extendedClaimAnnotation] === 'true'

/**
 * The name of the entry's ResourceClaim. Undefined if it is not created from its template yet, and null if none is
 * needed.
 */
export function podClaimName({ status }: Pod, entry: PodResourceClaim): string | null | undefined {
  if (entry.resourceClaimName) return entry.resourceClaimName
  const made = status?.resourceClaimStatuses?.find(({ name }) => name === entry.name)
  return made && (made.resourceClaimName ?? null)
}

/** The distinct names of the pod's ResourceClaims that are known so far. */
export function podClaimNames(pod: Pod): string[] {
  const extended = pod.status?.extendedResourceClaimStatus?.resourceClaimName
  if (!pod.spec?.resourceClaims && !extended) return []
  const named = (pod.spec?.resourceClaims ?? []).flatMap((entry) => podClaimName(pod, entry) ?? [])
  return [...new Set(extended ? [...named, extended] : named)]
}

export function isReservedFor({ status }: ResourceClaim, { metadata }: Pod): boolean {
  return status?.reservedFor?.some(({ uid }) => uid === metadata!.uid) ?? false
}

export function reservedFor(claim: ResourceClaim, pod: Pod): ResourceClaim {
  if (isReservedFor(claim, pod)) return claim
  const user = { resource: 'pods', name: pod.metadata!.name!, uid: pod.metadata!.uid! }
  return { ...claim, status: { ...claim.status, reservedFor: [...(claim.status?.reservedFor ?? []), user] } }
}

/** Names one device in the whole cluster. */
export function deviceKey({ driver, pool, device }: { driver: string; pool: string; device: string }): string {
  return `${driver}/${pool}/${device}`
}
