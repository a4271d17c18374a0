import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'

export interface ShownSettings {
  /** The data of a ConfigMap `skein-backup` with the values that are in force. */
  data: Record<string, string>
  /** `isListed`: in that ConfigMap, and not only by the nodes' flags. */
  destinations: { name: string; nodes: string[]; isListed: boolean }[]
  isPractice: boolean
  /** A new destination needs the recovery key. Nodes of 0.6.0 leave it out. */
  asksForKey?: boolean
}

export interface AddedDestination {
  /** This first destination has turned on the backups of all volumes. */
  enablesVolumes: boolean
  warning?: string
}

/** An address is logged before it is checked, so it may still contain a password or a signed query. */
const withoutCredentials = (address: string): string => address.replace(/^(\w+:\/\/)?.*@/s, '$1').split('?')[0]!

export const showSettingsCall = adminCall('backup-settings').reads().returns<ShownSettings>()

export const addDestinationCall = adminCall('backup-destination-add', {
  address: field.string,
  credentials: field.record(field.string),
  nodes: field.optional(field.array(field.string)),
  recoveryPublicKey: field.optional(field.string),
})
  .logsAs(({ address, nodes }) => ({ destination: withoutCredentials(address), nodes }))
  .returns<AddedDestination>()

export const removeDestinationCall = adminCall('backup-destination-remove', { address: field.string })
  .logsAs(({ address }) => ({ destination: withoutCredentials(address) }))
  .returns<{
    isLast: boolean
  }>()
