/** The PVCs that `skein volumes convert --all` converts. */
import { declinesProtection, isComposeProject } from '../../../../../api/object/site.ts'
import { protectedClassName, type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
} from '../../../../../api/schema/generated/resources.ts'
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, isDeleting, keyOf, namespaceOf } from '../../../../control/object/meta.ts'
import { arePartners, volumeHandleOf } from '../../../../control/object/replicated-volume.ts'
import { classOf, isFolderByDefault, isOnNode } from '../../../../control/object/volume-match.ts'
import type { ConvertRequest } from '../source/fill/rpc.ts'

/** Folders that could be mirrored and were not chosen, and btrfs volumes, which keep their class. */
export function conversionCandidates(view: ClusterView): ConvertRequest[] {
  const all = view.list(nodes) as Node[]
  const paired = all.filter((node) => all.some((other) => arePartners(node, other)))
  return (view.list(persistentvolumeclaims) as PersistentVolumeClaim[]).flatMap((claim) => {
    const bound = view.get(persistentvolumes, '', claim.spec?.volumeName ?? '')?.object as PersistentVolume | undefined
    if (!bound || claim.status?.phase !== 'Bound' || isDeleting(claim) || controllerOf(claim)?.kind === 'Pod') return []
    const volume = view.get(replicatedVolumes, '', volumeHandleOf(bound) ?? '')?.object as ReplicatedVolume | undefined
    if (volume) return volume.spec.filesystem ? [] : { pvc: keyOf(claim), storageClass: classOf(bound) }
    const namespace = view.get(namespaces, '', namespaceOf(claim))?.object
    if (!isFolderByDefault(claim, bound) || declinesProtection(namespace) || isComposeProject(namespace)) return []
    return paired.some((node) => isOnNode(bound, node)) ? { pvc: keyOf(claim), storageClass: protectedClassName } : []
  })
}
