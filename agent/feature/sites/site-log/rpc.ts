import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'

export interface Takeover {
  site: string
  node: string
  /** False if the log has a quorum, so that nothing changes. */
  isNeeded: boolean
  others: string[]
}

export const takeoverCall = adminCall('site-takeover', { isDryRun: field.boolean }).returns<Takeover>()
