/** The admin calls about this node's images and local-path volumes. */

import { adminCall } from '../framework/admin-rpc.ts'
import { field } from '../framework/request-schema.ts'
import type { ListedImage } from './image/listing.ts'
import type { VolumeFolder } from './volume/local-path/folder-report.ts'

/** `file` is the absolute path of an archive on this machine. The response has the names of the imported images. */
export const importImagesCall = adminCall('images-import', { file: field.string })
  .logs('file')
  .returns<{ images: string[] }>()

export const listImagesCall = adminCall('images-list').reads().delegable().returns<{ images: ListedImage[] }>()

/** The response has the images that were removed. */
export const removeImagesCall = adminCall('images-remove', {
  names: field.optional(field.array(field.string)),
  untagged: field.optional(field.boolean),
})
  .logs('names')
  .returns<{ images: ListedImage[] }>()

export const listVolumesCall = adminCall('volumes-list').reads().delegable().returns<{ folders: VolumeFolder[] }>()

/** `folder` is a folder's name and `pvc` is `NAMESPACE/NAME`. The response is a List of a PV and a PVC. */
export const volumeManifestCall = adminCall('volumes-manifest', {
  folder: field.string,
  pvc: field.optional(field.string),
})
  .reads()
  .returns<{ apiVersion: string; kind: string; items: object[] }>()
