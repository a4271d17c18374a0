import { adminCall, type RequestOf } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'

export interface OpenedDashboard {
  /** One link for each address at which the dashboard is served. They share one sign-in. */
  links: string[]
  /** SHA-256 of the certificate. Absent on loopback, where there is no TLS. */
  fingerprint?: string
}

/** Starts serving the dashboard, or moves it to `listen`, and creates a sign-in link for this user. */
export const openDashboardCall = adminCall('page-open', {
  listen: field.optional(field.string),
  user: field.string,
  groups: field.array(field.string),
})
  .withoutHistory()
  .logs('listen', 'user', 'groups')
  .returns<OpenedDashboard>()

export type OpenRequest = RequestOf<typeof openDashboardCall>

export const closeDashboardCall = adminCall('page-close').withoutHistory().returns<void>()
