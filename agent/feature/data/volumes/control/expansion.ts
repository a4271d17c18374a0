import {
  holdersOf,
  type ReplicatedVolume,
  replicatedVolumes,
  roomBytesFor,
} from '../../../../../api/object/volume-kind.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { quantityValue } from '../../../../../api/schema/quantity.ts'
import { maxImageBytes } from '../../../../../mesh/mirror/geometry.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { putCondition } from '../../../../control/object/condition.ts'
import { isEquivalent } from '../../../../control/object/equal.ts'
import { capacityOf, requestedSize } from '../../../../control/object/volume-match.ts'
import { sizeText } from './objects.ts'
import type { VolumeView } from './volume-view.ts'

/** Passes a PVC's larger request to the Volume, and the capacity that the primary reports back to the PV and the PVC. */
export async function expand(view: VolumeView, volume: ReplicatedVolume, writer: Writer): Promise<undefined> {
  const [claim, persistent] = [view.claimOf(volume), view.persistentVolumeOf(volume)]
  if (!persistent || claim?.status?.phase !== 'Bound') return
  const { spec, status } = volume
  const sizeBytes = quantityValue(requestedSize(claim))
  // The Volume keeps its size after a refusal, so that the request can still be lowered.
  if (sizeBytes > spec.sizeBytes && sizeBytes >= maxImageBytes)
    writer.event(
      claim,
      'Warning',
      'VolumeResizeFailed',
      `A volume must be smaller than ${sizeText(maxImageBytes)}: request less`,
    )
  else if (sizeBytes > spec.sizeBytes) {
    const nodes = view.nodes()
    const moreBytes = spec.filesystem ? 0 : roomBytesFor({ sizeBytes }) - roomBytesFor(spec)
    const short = holdersOf(status).filter((name) => (nodes.get(name)?.freeBytes ?? moreBytes) < moreBytes)
    if (short.length === 0) {
      await writer.update(replicatedVolumes, { ...volume, spec: { ...spec, sizeBytes } })
      writer.event(claim, 'Normal', 'Resizing', `Growing the volume to ${requestedSize(claim)}`)
      return
    }
    const message = `The volume needs ${sizeText(moreBytes)} more on ${short.join(', ')}: free disk space there, or request less`
    writer.event(claim, 'Warning', 'VolumeResizeFailed', message)
  }
  if (quantityValue(claim.status.capacity?.storage ?? '0') >= spec.sizeBytes) return
  const size = { storage: sizeText(spec.sizeBytes, claim) }
  const { allocatedResourceStatuses: _, conditions = [], ...rest } = claim.status
  if ((status.capacityBytes ?? 0) < spec.sizeBytes) {
    const resizing = {
      ...rest,
      allocatedResources: size,
      allocatedResourceStatuses: { storage: 'ControllerResizeInProgress' },
      conditions: conditions.some(isResizing)
        ? conditions
        : putCondition(conditions, { type: 'Resizing', status: 'True' }, view.context.clock.nowMs()),
    }
    if (!isEquivalent(resizing, claim.status))
      await writer.updateStatus(persistentvolumeclaims, { ...claim, status: resizing })
    return
  }
  if (quantityValue(capacityOf(persistent)) < spec.sizeBytes)
    await writer.update(persistentvolumes, { ...persistent, spec: { ...persistent.spec, capacity: size } })
  const resized = {
    ...rest,
    allocatedResources: size,
    capacity: size,
    conditions: conditions.filter((one) => !isResizing(one)),
  }
  await writer.updateStatus(persistentvolumeclaims, { ...claim, status: resized })
  writer.event(claim, 'Normal', 'VolumeResizeSuccessful', `The volume has ${size.storage} now`)
}

const isResizing = ({ type }: { type: string }): boolean => type === 'Resizing'
