import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { ZoneReport } from './shared/report.ts'

const text = field.optional(field.string)

export interface ZonePlace {
  zone: string
  site: string
}

export const listCall = adminCall('dns-list').reads().delegable().returns<ZoneReport[]>()

/** The settings have the names of the Secret's keys. For an existing zone, a missing setting stays as it is. */
export const addCall = adminCall('dns-add', {
  zone: field.string,
  site: text,
  server: text,
  key: text,
  'owner-id': text,
  'txt-prefix': text,
  namespaces: text,
  'allow-names': text,
  addresses: text,
  skipsCheck: field.boolean,
})
  .logs('zone', 'site', 'namespaces', 'allow-names', 'addresses')
  .returns<ZonePlace>()

export const removeCall = adminCall('dns-remove', {
  zone: field.string,
  site: text,
  keepsRecords: field.boolean,
})
  .logs('zone', 'site')
  .returns<ZonePlace & { isRemoving: boolean }>()
