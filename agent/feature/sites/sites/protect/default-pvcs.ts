import { boundSiteOf, classChosenAnnotation } from '../../../../../api/object/site.ts'
import { protectedClassName } from '../../../../../api/object/volume-kind.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
} from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, isDeleting, nameOf } from '../../../../control/object/meta.ts'
import { localPathProvisioner, provisionedByAnnotation } from '../../../../control/object/volume-match.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { serverCount } from '../check/readiness.ts'
import { pvcUnprotected } from './warnings.ts'

/** For PVCs that got a local-path volume by default, because they are older than the binding or their node could hold no image. */
export function unprotectedPvcWarnings(view: ClusterView): Warning[] {
  const isFolder = ({ spec }: PersistentVolumeClaim): boolean => {
    const bound = view.get(persistentvolumes, '', spec?.volumeName ?? '')?.object as PersistentVolume | undefined
    return bound?.metadata?.annotations?.[provisionedByAnnotation] === localPathProvisioner
  }
  return view.list(namespaces).flatMap((namespace) => {
    const site = boundSiteOf(namespace)
    if (!site) return []
    const names = (view.list(persistentvolumeclaims, nameOf(namespace)) as PersistentVolumeClaim[])
      .filter(
        (claim) => !isDeleting(claim) && controllerOf(claim)?.kind !== 'Pod' && mayBeDefault(claim) && isFolder(claim),
      )
      .map(nameOf)
    return names.length > 0 && serverCount(site, view.list(nodes)) > 1 ? pvcUnprotected(nameOf(namespace), names) : []
  })
}

const mayBeDefault = ({ metadata, spec }: PersistentVolumeClaim): boolean =>
  spec?.storageClassName === protectedClassName ||
  (spec?.storageClassName === 'local-path' && !metadata?.annotations?.[classChosenAnnotation])
