import { adminCall } from '../admin-rpc.ts'
import { field, type ObjectOf } from '../request-schema.ts'

const content = { sha256: field.string, sizeBytes: field.number }

/** An upload is named by its content, so a repeated command continues it. */
export type Content = ObjectOf<typeof content>

/** Before compression. Incompressible data still fits into a request. */
export const maxChunkBytes = 1000 * 1024

export interface UploadState {
  receivedBytes: number
  /** The file on the node, once it is complete and verified. */
  path?: string
}

export const beginUploadCall = adminCall('upload-begin', content).withoutHistory().logs('sha256').returns<UploadState>()

/** `data` is a zstd frame. This call and the next count as reads, so that only `upload-begin` is audited. */
export const uploadChunkCall = adminCall('upload-chunk', { ...content, offset: field.number, data: field.bytes })
  .reads()
  .returns<UploadState>()

export const endUploadCall = adminCall('upload-end', content).reads().returns<void>()
