import { adminCall } from '../../../framework/admin-rpc.ts'
import type { Use } from '../../../framework/feature.ts'
import { field } from '../../../framework/request-schema.ts'

export interface SettingsExport {
  items: object[]
  /** Names each setting that the items lack. */
  omitted: string[]
}

export const exportCall = adminCall('settings-export', { withSecrets: field.boolean })
  .reads(({ withSecrets }) => !withSecrets)
  .withoutHistory()
  .returns<SettingsExport>()

export const use = (): Use => ({ objects: [], calls: [exportCall] })
