/** The PVCs that ask for several nodes and get one. Pure. */
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import type { StoredObjects } from '../../../../../api/object/object-check.ts'
import { isForManyNodes, type ReplicatedVolume, sharedAnnotation } from '../../../../../api/object/volume-kind.ts'
import { nodes, persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { volumeHandleOf, volumeSupportOf } from '../../../../control/object/replicated-volume.ts'
import { isLocalPath } from '../../../../control/object/volume-match.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { freeShareSlot, lacksSlot, lacksSupport, wantsShare } from '../decision/sharing.ts'
import { type UnsharedCause, volumeNotShared } from './warnings.ts'

export function unsharedWarnings(view: StoredObjects, volumes: readonly ReplicatedVolume[]): Warning[] {
  const servers = (view.list(nodes) as Node[]).filter((node) => !isEdgeNode(node))
  if (servers.length < 2) return []
  const causeOf = (claim: PersistentVolumeClaim): UnsharedCause | undefined => {
    if (!isForManyNodes(claim) || claim.metadata?.annotations?.[sharedAnnotation] === 'false') return undefined
    const bound = view.get(persistentvolumes, '', claim.spec?.volumeName ?? '')?.object as PersistentVolume | undefined
    if (bound && isLocalPath(bound)) return { code: 'folder' }
    const volume = volumes.find((one) => nameOf(one) === volumeHandleOf(bound))
    if (!volume || volume.spec.share) return undefined
    const { primary } = volume.status
    const code = wantsShare(volume, claim) ? 'requested' : 'not-requested'
    if (!volumeSupportOf(servers.find((node) => nameOf(node) === primary) ?? {}).shares)
      return { code, obstacle: lacksSupport(primary) }
    return { code, obstacle: freeShareSlot(volumes) === undefined ? lacksSlot : undefined }
  }
  return (view.list(persistentvolumeclaims) as PersistentVolumeClaim[]).flatMap((claim) => {
    const cause = causeOf(claim)
    return cause ? volumeNotShared(namespaceOf(claim), nameOf(claim), cause) : []
  })
}
