/** Marks a Volume as shared. The nodes do the rest. */
import { isForManyNodes, type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Watch } from '../../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { volumeSupportOf } from '../../../../control/object/replicated-volume.ts'
import { freeShareSlot, lacksSlot, lacksSupport, wantsShare } from '../decision/sharing.ts'
import type { VolumeView } from './volume-view.ts'

/** A freed slot does not queue the volume. */
const retryMs = 60_000

function isSupported({ context }: VolumeView, { status }: ReplicatedVolume): boolean {
  return volumeSupportOf(context.informers.of(nodes).get(status.primary) ?? {}).shares === true
}

export function sharingObstacle(view: VolumeView, volume: ReplicatedVolume): string | undefined {
  if (!isSupported(view, volume)) return lacksSupport(volume.status.primary)
  return freeShareSlot(view.volumes.list()) === undefined ? lacksSlot : undefined
}

export async function shareVolume(
  view: VolumeView,
  volume: ReplicatedVolume,
  writer: Writer,
): Promise<number | undefined> {
  const [claim, { status }, { share, ...spec }] = [view.claimOf(volume), volume, volume.spec]
  if (!claim || status.trashedAt) return undefined
  if (share) {
    // A retained volume was bound to another PVC.
    if (!isForManyNodes(claim)) await writer.update(replicatedVolumes, { ...volume, spec })
    return undefined
  }
  // A conversion can still be cancelled until it has replaced the folder's PV.
  const isNew = status.provisioning && spec.source?.kind !== 'folder'
  if (!wantsShare(volume, claim) || !(isNew || view.persistentVolumeOf(volume))) return undefined
  // A pod that names its node has it before the PVC is bound, and can mount nothing until then.
  const mayBeMounted = claim.spec?.volumeName && view.podsOf(volume).some((pod) => pod.spec?.nodeName)
  if (mayBeMounted || !isSupported(view, volume)) return undefined
  const slot = freeShareSlot(view.volumes.list())
  if (slot === undefined) return retryMs
  await writer.update(replicatedVolumes, { ...volume, spec: { ...spec, share: { slot } } })
  writer.event(claim, 'Normal', 'Shared', "Pods on all servers of the volume's site can use it")
  return undefined
}

export function supportWatch(view: VolumeView): Watch {
  const updated = (previous: Node, node: Node): string[] =>
    volumeSupportOf(previous).shares === volumeSupportOf(node).shares ? [] : view.volumes.list().map(nameOf)
  return { ref: nodes, added: () => [], deleted: () => [], updated }
}
