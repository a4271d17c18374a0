/**
 * A site may have one server on purpose, so a volume that is protected only by default misses no replica there. The mark is stored,
 * because a site that has lost its second server must still get the warning.
 */
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { singleServerAnnotation, siteOf } from '../../../../../api/object/site.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import { nameOf, withMetadata } from '../../../../control/object/meta.ts'
import { isProtectedByDefault } from '../../../../control/object/volume-match.ts'

function hasSingleServer(context: ControlContext, { status }: ReplicatedVolume): boolean {
  const all = context.informers.of(nodes)
  const site = siteOf(all.get(status.primary))
  return all.list().filter((node) => siteOf(node) === site && !isEdgeNode(node)).length < 2
}

export function withSingleServerMark(
  context: ControlContext,
  volume: ReplicatedVolume,
  claim: PersistentVolumeClaim,
): ReplicatedVolume {
  if (!isProtectedByDefault(claim) || !hasSingleServer(context, volume)) return volume
  return withMetadata(volume, { annotations: { ...volume.metadata?.annotations, [singleServerAnnotation]: 'true' } })
}

export async function clearSingleServerMark(context: ControlContext, volume: ReplicatedVolume): Promise<undefined> {
  if (!volume.metadata?.annotations?.[singleServerAnnotation] || hasSingleServer(context, volume)) return
  // An update of a site's Volume would store only its spec and status.
  const patch = { metadata: { annotations: { [singleServerAnnotation]: null } } }
  await context.client.resource(replicatedVolumes).patch(nameOf(volume), patch, { type: 'merge' })
}
