import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { namespaceOf, uidOf } from './meta.ts'
import { isFinished } from './pod.ts'
import { claimNamesOf } from './pod-pvcs.ts'

type ClaimReference = NonNullable<NonNullable<PersistentVolume['spec']>['claimRef']>

/**
 * The pods that still use the volume of a PVC that is gone, because somebody has removed its finalizer.
 *
 * @param present the PVC that has this name now. A pod that got its node after that PVC's creation uses that PVC's volume.
 */
export function podsOfGoneClaim(
  { namespace, name = '', uid }: ClaimReference,
  present: PersistentVolumeClaim | undefined,
  pods: readonly Pod[],
): Pod[] {
  if (!uid || (present && uidOf(present) === uid)) return []
  return pods.filter((pod) => {
    if (namespaceOf(pod) !== namespace || !pod.spec?.nodeName || isFinished(pod)) return false
    const scheduled = pod.status?.conditions?.find(({ type }) => type === 'PodScheduled')?.lastTransitionTime
    const isEarlier = !present || (scheduled ?? pod.metadata!.creationTimestamp!) < present.metadata!.creationTimestamp!
    return isEarlier && claimNamesOf(pod).includes(name)
  })
}
