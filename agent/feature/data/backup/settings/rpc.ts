import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'

export interface ShownSettings {
  /** The data of a ConfigMap `skein-backup` with the values that are in force. */
  data: Record<string, string>
  /** `isListed`: in that ConfigMap, and not only by the nodes' flags. */
  destinations: { name: string; nodes: string[]; isListed: boolean }[]
  isPractice: boolean
}

export const showSettingsCall = adminCall('backup-settings').returns<ShownSettings>()

export const addDestinationCall = adminCall('backup-destination-add', {
  address: field.string,
  credentials: field.record(field.string),
  nodes: field.optional(field.array(field.string)),
}).returns<void>()

export const removeDestinationCall = adminCall('backup-destination-remove', { address: field.string }).returns<{
  isLast: boolean
}>()
