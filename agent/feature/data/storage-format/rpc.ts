import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { StorageFormat, StorageOverview } from './shared/overview.ts'

declare module '../../../framework/status.ts' {
  interface NodeStatus {
    /** `canSwitch` is a hint and not a warning, because staying with the classic format is a valid choice. */
    storageFormat?: { format: StorageFormat; canSwitch: boolean }
  }
}

/** Also the JSON output of `skein storage-format switch`. */
export interface SwitchResult {
  format: 'compact'
  /** The snapshot from before the switch. Absent if the cluster had switched already. */
  snapshot?: string
}

export const overviewCall = adminCall('storage-format-status').reads().delegable().returns<StorageOverview>()

export const switchCall = adminCall('storage-format-switch', {
  ignoresUnreachable: field.optional(field.boolean),
}).returns<SwitchResult>()
