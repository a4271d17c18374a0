import { adminCall } from '../../../framework/admin-rpc.ts'
import type { StorageOverview } from './shared/overview.ts'

export const overviewCall = adminCall('storage-format-status').reads().delegable().returns<StorageOverview>()
