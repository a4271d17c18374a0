/** Keeps the vote with the server that has the data, once its lease comes from grants. */

import { type VolumeRecord, type VolumeState, volumeRecordPrefix } from '../../../../api/object/volume-kind.ts'
import type { OwnSiteLog } from '../../../framework/state/site-logs.ts'
import { type GuardFiles, hasFailedDisk, hearsGuardOf, reliesOnGrants } from '../fencing/index.ts'

type Records = OwnSiteLog['records']

export const volumesOn = (records: Records, node: string): VolumeState[] =>
  records
    .list<VolumeRecord>(volumeRecordPrefix)
    .flatMap(({ value: { status } }) => (status.primary === node ? status : []))

/** Whether the node is the primary of most of the site's volumes. Its guard then shows the standby that it is alive. */
export function keepsVote(records: Records, node: string): boolean {
  const hasMost = 2 * volumesOn(records, node).length > records.list(volumeRecordPrefix).length
  return hasMost && reliesOnGrants(node, records)
}

/** See `SiteLogOptions.defersTo`. */
export function defersTo(partner: string, self: string, records: Records, guard: GuardFiles): boolean {
  if (!keepsVote(records, partner)) return false
  if (hearsGuardOf(guard, partner) && !hasFailedDisk(guard, partner)) return true
  // Without the partner's grants, this server's own pods need the vote.
  if (guard.order?.pods.length || volumesOn(records, self).length > 0) return false
  return !volumesOn(records, partner).some(({ mirror, copies }) =>
    mirror ? mirror.peer === self && mirror.state === 'current' : copies.includes(self),
  )
}
