import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { SiteRules } from './shared/rules.ts'

const values = field.optional(field.array(field.string))

export const listCall = adminCall('bandwidth-list').reads().delegable().returns<SiteRules[]>()

/** A missing field stays as it is, and an empty one is removed. */
export const setCall = adminCall('bandwidth-set', {
  site: field.string,
  download: values,
  upload: values,
  hours: values,
})
  .logs('site', 'download', 'upload', 'hours')
  .returns<SiteRules[]>()
