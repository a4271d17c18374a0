import { adminCall, type RequestOf } from '../../../../../framework/admin-rpc.ts'
import { field } from '../../../../../framework/request-schema.ts'
import type { FillProgress } from './fills.ts'

/** The last item has the result. `pvc` is NAMESPACE/NAME, here and in the requests. */
export interface FillUpdate {
  progress?: FillProgress
  result?: { pvc: string; volume: string; storageClass: string }
}

const optionalText = field.optional(field.string)

export const definitionsCall = adminCall('volumes-definitions').returns<{ created: string[] }>()

export const convertCall = adminCall('volumes-convert', {
  pvc: field.string,
  storageClass: optionalText,
  size: optionalText,
})
  .logs('pvc', 'storageClass', 'size')
  .streams<FillUpdate>()
export type ConvertRequest = RequestOf<typeof convertCall>

export interface ConversionPlan {
  requests: ConvertRequest[]
  /** The folders and btrfs volumes that stay as they are. */
  skipped: { pvc: string; reason: string }[]
}

export const conversionCandidatesCall = adminCall('volumes-convert-candidates').returns<ConversionPlan>()

export const cancelConversionCall = adminCall('volumes-convert-cancel', { pvc: field.string })
  .logs('pvc')
  .returns<void>()

export const cloneCall = adminCall('volumes-clone', {
  pvc: field.string,
  to: field.string,
  diverged: optionalText,
  orphan: optionalText,
  storageClass: optionalText,
})
  .logs('pvc', 'to', 'diverged', 'orphan', 'storageClass')
  .streams<FillUpdate>()
export type CloneRequest = RequestOf<typeof cloneCall>
