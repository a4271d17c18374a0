import {
  persistentvolumeclaims,
  persistentvolumes,
  volumeattributesclasses,
} from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import type { VolumeAttributesClass } from '../../../../api/schema/generated/types/storage-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { hasFinalizer, isDeleting, keyOf, withFinalizer, withoutFinalizer } from '../../object/meta.ts'

const finalizer = 'kubernetes.io/vac-protection'
const classIndex = 'attributes class'

/** The one it has, the one it is to get, and the one that is asked for. */
function classesOfClaim({ spec, status }: PersistentVolumeClaim): string[] {
  const target = status?.modifyVolumeStatus?.targetVolumeAttributesClassName
  const names = [spec?.volumeAttributesClassName, status?.currentVolumeAttributesClassName, target]
  return [...new Set(names.filter((name) => name !== undefined && name !== ''))] as string[]
}

function classesOfVolume({ spec }: PersistentVolume): string[] {
  return spec?.volumeAttributesClassName ? [spec.volumeAttributesClassName] : []
}

/**
 * Delays the deletion of a VolumeAttributesClass until no PVC or PV uses it.
 * Source: k8s.io/kubernetes/pkg/controller/volume/vacprotection/vac_protection_controller.go.
 */
export function attributesClassProtectionController({ informers }: ControlContext): ControllerDefinition {
  const classes = informers.of(volumeattributesclasses)
  const claims = informers.indexed(persistentvolumeclaims, classIndex, classesOfClaim)
  const volumes = informers.indexed(persistentvolumes, classIndex, classesOfVolume)
  return {
    name: 'volumeattributesclass-protection-controller',
    watches: [
      watch(volumeattributesclasses, (one: VolumeAttributesClass) => [keyOf(one)]),
      watch(persistentvolumeclaims, classesOfClaim),
      watch(persistentvolumes, classesOfVolume),
    ],
    async reconcile(key, writer) {
      const one = classes.get(key)
      if (!one) return undefined
      const isProtected = hasFinalizer(one, finalizer)
      if (!isDeleting(one)) {
        if (!isProtected) await writer.update(volumeattributesclasses, withFinalizer(one, finalizer))
        return undefined
      }
      const isUsed = claims.byIndex(classIndex, key).length > 0 || volumes.byIndex(classIndex, key).length > 0
      if (isProtected && !isUsed) await writer.update(volumeattributesclasses, withoutFinalizer(one, finalizer))
      return undefined
    },
  }
}
