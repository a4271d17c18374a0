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
import { classOf, isFolderByDefault, isLocalPath, isOnNode } from '../../../../control/object/volume-match.ts'
import type { ConversionPlan } from '../source/fill/rpc.ts'

/** Converts folders that could be mirrored and were not chosen, and btrfs volumes, which keep their class. */
export function planConversions(view: ClusterView): ConversionPlan {
  const all = view.list(nodes) as Node[]
  const paired = all.filter((node) => all.some((other) => arePartners(node, other)))
  const reasonToKeepFolder = (claim: PersistentVolumeClaim, bound: PersistentVolume): string | undefined => {
    const namespace = view.get(namespaces, '', namespaceOf(claim))?.object
    if (isComposeProject(namespace)) return 'it belongs to a Compose project'
    if (declinesProtection(namespace)) return 'its namespace has the label skein.local/protect=false'
    if (!isFolderByDefault(claim, bound)) return `it has chosen the class ${classOf(claim)}`
    return paired.some((node) => isOnNode(bound, node)) ? undefined : 'no second server can hold its mirror'
  }
  const plan: ConversionPlan = { requests: [], skipped: [] }
  for (const claim of view.list(persistentvolumeclaims) as PersistentVolumeClaim[]) {
    const bound = view.get(persistentvolumes, '', claim.spec?.volumeName ?? '')?.object as PersistentVolume | undefined
    if (!bound || claim.status?.phase !== 'Bound' || isDeleting(claim)) continue
    const volume = view.get(replicatedVolumes, '', volumeHandleOf(bound) ?? '')?.object as ReplicatedVolume | undefined
    if (volume ? volume.spec.filesystem : !isLocalPath(bound)) continue
    const isEphemeral = controllerOf(claim)?.kind === 'Pod'
    const reason = isEphemeral ? 'it is deleted with its pod' : !volume && reasonToKeepFolder(claim, bound)
    if (reason) plan.skipped.push({ pvc: keyOf(claim), reason })
    else plan.requests.push({ pvc: keyOf(claim), storageClass: volume ? classOf(bound) : protectedClassName })
  }
  return plan
}
