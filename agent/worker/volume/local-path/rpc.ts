/** The admin calls about this node's trash. agent/feature/data/volumes makes them available to the other nodes. */

import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { TrashedVolume, VolumeOrigin } from './trash-policy.ts'

export const listTrashCall = adminCall('trash-list').reads().delegable().returns<{ trash: TrashedVolume[] }>()

export const undeleteTrashedCall = adminCall('trash-undelete', {
  id: field.string,
  pvc: field.optional(field.string),
  claimUid: field.optional(field.string),
})
  .logs('id', 'pvc')
  .returns<{ pvc: string }>()

/** Moves only the folder back. The caller creates the PV and the PVC. */
export const takeOutTrashedCall = adminCall('trash-take-out', {
  id: field.string,
  isDryRun: field.boolean,
})
  .logs('id')
  .returns<{ origin: VolumeOrigin; directory: string }>()

export const purgeTrashedCall = adminCall('trash-purge', { id: field.string }).logs('id').returns<{ id: string }>()

/** `volume` is a PV that `skein volumes convert` has moved out of its folder. */
export const trashConvertedCall = adminCall('trash-converted', { volume: field.string }).logs('volume').returns<void>()

/** `folder` has the data that a restore has replaced in the PV `volume`. */
export const trashReplacedCall = adminCall('trash-replaced', {
  volume: field.string,
  folder: field.string,
})
  .logs('volume')
  .returns<void>()
