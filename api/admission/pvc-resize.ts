import { forbidden } from '../object/status.ts'
import { volumeDriver } from '../object/volume-kind.ts'
import type { AdmissionPlugin } from '../resource/admission.ts'
import { persistentvolumes, storageclasses } from '../schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../schema/generated/types/core-v1.ts'
import { compareQuantities } from '../schema/quantity.ts'

/**
 * Allows a PVC to grow only if its StorageClass can expand the volume. Upstream:
 * plugin/pkg/admission/storage/persistentvolume/resize.
 */
export const pvcResize: AdmissionPlugin = {
  name: 'PersistentVolumeClaimResize',
  validate({ operation, definition, subresource, object, current, name, view }) {
    if (operation !== 'UPDATE' || definition.resource !== 'persistentvolumeclaims' || subresource !== '') return
    const [claim, before] = [object, current] as (PersistentVolumeClaim | undefined)[]
    const [size = '0', was = '0'] = [claim, before].map((one) => one?.spec?.resources?.requests?.storage)
    if (compareQuantities(size, was) <= 0) return
    if (before?.status?.phase !== 'Bound') {
      throw forbidden(definition, name, 'Only bound persistent volume claims can be expanded')
    }
    const [own, old] = [claim, before].map(classOf)
    const volume = view.get(persistentvolumes, '', before.spec?.volumeName ?? '')?.object as
      | PersistentVolume
      | undefined
    // A converted PVC keeps its former class, and only its PV has the new one.
    const className = volume?.spec?.csi?.driver === volumeDriver ? volume.spec.storageClassName : own
    const found = className && own === old ? view.get(storageclasses, '', className) : undefined
    if (found?.object.allowVolumeExpansion === true) return
    const why =
      'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize'
    throw forbidden(definition, name, why)
  },
}

function classOf(claim: PersistentVolumeClaim | undefined): string | undefined {
  return claim?.metadata?.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? claim?.spec?.storageClassName
}
