import { pods as podsRef, statefulsets } from '../../../../api/schema/generated/resources.ts'
import type { StatefulSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { PersistentVolumeClaim, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { controllerReference, nameOf, uidOf, withMetadata } from '../../object/meta.ts'

/**
 * The PVC with the owners that the retention policy requires: the StatefulSet if PVCs are deleted with it, the pod if
 * they are deleted on scale-down, or none. Undefined if the PVC is already correct.
 * Source: pkg/controller/statefulset/stateful_set_utils.go, isClaimOwnerUpToDate and updateClaimOwnerRefForSetAndPod.
 * @param isCondemned the pod goes because the set is scaled down
 */
export function withRetentionOwners(
  set: StatefulSet,
  pod: Pod,
  claim: PersistentVolumeClaim,
  isCondemned: boolean,
): PersistentVolumeClaim | undefined {
  const { whenDeleted = 'Retain', whenScaled = 'Retain' } = set.spec?.persistentVolumeClaimRetentionPolicy ?? {}
  const before = claim.metadata?.ownerReferences ?? []
  // Another controller's claim is none of ours.
  if (before.some(({ controller, uid }) => controller && uid !== uidOf(set) && uid !== uidOf(pod))) return undefined
  const others = before.filter(({ uid, kind, name }) => {
    const isFormerPod = kind === 'Pod' && name === nameOf(pod)
    return uid !== uidOf(set) && !isFormerPod
  })
  const owner = ownerOf(set, pod, isCondemned && whenScaled === 'Delete', whenDeleted === 'Delete')
  const own = before.filter((reference) => !others.includes(reference))
  const isRight = owner ? own.length === 1 && own[0]!.controller && own[0]!.uid === owner.uid : own.length === 0
  if (isRight) return undefined
  const ownerReferences = owner ? [...others, owner] : others
  return withMetadata(claim, { ownerReferences: ownerReferences.length > 0 ? ownerReferences : undefined })
}

function ownerOf(set: StatefulSet, pod: Pod, goesWithPod: boolean, goesWithSet: boolean) {
  if (goesWithPod) return controllerReference(podsRef, pod)
  return goesWithSet ? controllerReference(statefulsets, set) : undefined
}

/**
 * Whether the PVC belongs to an earlier pod of this name that was scaled down, so that garbage collection is about to
 * delete it.
 * Source: stateful_pod_control.go, PodClaimIsStale.
 * @param pod not created yet
 */
export function hasStaleOwner(claim: PersistentVolumeClaim, pod: Pod): boolean {
  return claim.metadata?.ownerReferences?.some(({ kind, name }) => kind === 'Pod' && name === nameOf(pod)) ?? false
}
