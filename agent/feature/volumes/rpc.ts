import { adminCall } from '../../framework/admin-rpc.ts'
import { field } from '../../framework/request-schema.ts'
import type { VolumeListing } from './listing.ts'

const node = field.optional(field.string)

/** `self` is the name of the node that responds. */
export const listClusterVolumesCall = adminCall('volumes-list-cluster', { node }).returns<
  VolumeListing & { self: string }
>()

/** `volume` is an ID in the trash, or `NAMESPACE/PVC`. */
export const undeleteVolumeCall = adminCall('volumes-undelete', {
  volume: field.string,
  node,
  pvc: field.optional(field.string),
}).returns<{ id: string; node: string; pvc: string }>()

export const purgeVolumeCall = adminCall('volumes-purge', { volume: field.string, node }).returns<{
  id: string
  node: string
}>()
