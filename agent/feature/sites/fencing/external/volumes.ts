/** Which pods write to storage outside their server, through a CSI driver. Pure. */
import { isPinnedTo } from '../../../../../api/object/pinned-volume.ts'
import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { csidrivers, persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { CSIDriver } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { controllerOf, namespaceOf } from '../../../../control/object/meta.ts'
import { volumeHandleOf } from '../../../../control/object/replicated-volume.ts'
import type { View } from '../protocol/view.ts'

/** Without ephemeral volumes, of which a successor gets new ones. */
export function boundVolumesOf(pod: Pod, view: View): PersistentVolume[] {
  return (pod.spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: source }) => {
    const claim = source && view.get(persistentvolumeclaims, namespaceOf(pod), source.claimName)?.object
    const name = (claim as PersistentVolumeClaim | undefined)?.spec?.volumeName
    return ((name && view.get(persistentvolumes, '', name)?.object) || []) as PersistentVolume | []
  })
}

/** The pod's CSI volumes that keep its successor from starting on another server. */
export function externalVolumesOf(pod: Pod, view: View): PersistentVolume[] {
  const owner = controllerOf(pod)
  if (owner?.apiVersion !== 'apps/v1' || owner.kind === 'DaemonSet') return []
  const volumes = boundVolumesOf(pod, view)
  if (volumes.some((one) => !volumeHandleOf(one) && isPinnedTo(one, pod.spec?.nodeName ?? ''))) return []
  return volumes.filter(({ spec: { csi, accessModes } = {} }) => {
    if (!csi || csi.driver === volumeDriver) return false
    const driver = view.get(csidrivers, '', csi.driver)?.object as CSIDriver | undefined
    const isExclusive = driver?.spec.attachRequired !== false && !accessModes?.some((mode) => mode.endsWith('Many'))
    return isExclusive || owner.kind === 'StatefulSet'
  })
}
