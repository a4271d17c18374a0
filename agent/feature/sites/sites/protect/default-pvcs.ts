import { boundSiteOf } from '../../../../../api/object/site.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
} from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { isFolderByDefault } from '../../../../control/object/volume-match.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { serverCount } from '../check/readiness.ts'
import { pvcUnprotected } from './warnings.ts'

/** For PVCs that got a local-path volume by default, and are in a protected namespace. */
export function unprotectedPvcWarnings(view: ClusterView): Warning[] {
  const isFolder = (claim: PersistentVolumeClaim): boolean =>
    isFolderByDefault(
      claim,
      view.get(persistentvolumes, '', claim.spec?.volumeName ?? '')?.object as PersistentVolume | undefined,
    )
  return view.list(namespaces).flatMap((namespace) => {
    const site = boundSiteOf(namespace)
    if (!site) return []
    const names = (view.list(persistentvolumeclaims, nameOf(namespace)) as PersistentVolumeClaim[])
      .filter(isFolder)
      .map(nameOf)
    return names.length > 0 && serverCount(site, view.list(nodes)) > 1 ? pvcUnprotected(nameOf(namespace), names) : []
  })
}
