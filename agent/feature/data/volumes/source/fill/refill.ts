import { replicatedVolumes } from '../../../../../../api/object/volume-kind.ts'
import { quantityValue } from '../../../../../../api/schema/quantity.ts'
import { refilledState } from '../../decision/promote.ts'
import type { SourceContext } from './context.ts'
import type { BackupSource } from './fills.ts'
import { checkRestore } from './inventory.ts'
import { checkSupport } from './new-volume.ts'

/** See `ReplicatedData.refill`. */
export async function refill(
  context: SourceContext,
  name: string,
  source: BackupSource,
  leastSize = '0',
  isRequested = false,
): Promise<void> {
  const { client, fills, nodeName } = context
  const volumes = client.resource(replicatedVolumes)
  const volume = await volumes.get(name)
  // The volume may have grown between the cluster's snapshot and the backup.
  const spec = { ...volume.spec, source, sizeBytes: Math.max(volume.spec.sizeBytes, quantityValue(leastSize)) }
  if (!fills.holder) throw new Error('this node is still starting: try again')
  if (!fills.holder.images.get(name)) await checkSupport(context, spec)
  const epoch = Math.max(
    volume.status.epoch,
    volume.status.epochFloor ?? 0,
    await checkRestore(context, name, isRequested),
  )
  const { lostWrites } = volume.status
  await volumes.update({
    ...volume,
    spec,
    status: { ...refilledState(nodeName, epoch), ...(lostWrites && { lostWrites }) },
  })
}
