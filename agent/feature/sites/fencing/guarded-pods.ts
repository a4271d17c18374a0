import { boundSiteOf } from '../../../../api/object/site.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../api/object/volume-kind.ts'
import type { Registry } from '../../../../api/resource/registry.ts'
import { namespaces, persistentvolumeclaims, persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, keyOf, namespaceOf, uidOf } from '../../../control/object/meta.ts'
import { claimNamesOf } from '../../../control/object/pod-pvcs.ts'
import { volumeHandleOf } from '../../../control/object/replicated-volume.ts'
import { isLocalPath } from '../../../control/object/volume-match.ts'
import type { GuardedPod } from './protocol/records.ts'

type View = Pick<ReturnType<Registry['view']>, 'get'>

export const isBound = (view: View, namespace: string, site: string): boolean =>
  boundSiteOf(view.get(namespaces, '', namespace)?.object) === site

function volumesOf(pod: Pod, view: View): PersistentVolume[] {
  return claimNamesOf(pod).flatMap((name) => {
    const claim = view.get(persistentvolumeclaims, namespaceOf(pod), name)?.object as PersistentVolumeClaim | undefined
    return (
      (view.get(persistentvolumes, '', claim?.spec?.volumeName ?? '')?.object as PersistentVolume | undefined) ?? []
    )
  })
}

/** Whether a volume on one server's disk keeps the pod, and any successor of the same name, on that server. */
export function isPinned(pod: Pod, view: View): boolean {
  // A successor would get a new ephemeral volume.
  const volumes = pod.spec?.volumes?.filter(({ ephemeral }) => !ephemeral)
  return volumesOf({ ...pod, spec: { containers: [], volumes } }, view).some(isLocalPath)
}

/** Undefined if the pod needs no guard. A `mirrored` volume needs none, because it stops its own writes. */
export function guardedPod(pod: Pod, freezer: string, site: string, view: View): GuardedPod | undefined {
  const namespace = namespaceOf(pod)
  if (!isBound(view, namespace, site)) return undefined
  const owner = controllerOf(pod)
  const isOrdinal = owner?.kind === 'StatefulSet' && owner.apiVersion === 'apps/v1' && !isPinned(pod, view)
  const volumes = volumesOf(pod, view).flatMap((bound) => {
    const name = volumeHandleOf(bound) ?? ''
    const volume = view.get(replicatedVolumes, '', name)?.object as ReplicatedVolume | undefined
    return volume?.spec.mode === 'copied' && volume.spec.policy.failover === 'auto' ? [name] : []
  })
  return isOrdinal || volumes.length > 0
    ? { uid: uidOf(pod), name: keyOf(pod), freezer, isOrdinal, volumes }
    : undefined
}
