import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'
import type { ConnectReport } from '../shared/report.ts'

export interface ProfileRequest {
  user: string
  groups: string[]
  days: number
  namespace?: string
}

export interface AddedProfile {
  id: string
  expiresMs: number
  /** The file's contents, with private keys. */
  text: string
  notes: string[]
}

export const addCall = adminCall('connect-add', {
  user: field.string,
  groups: field.array(field.string),
  days: field.number,
})
  .logs('user', 'groups')
  .returns<AddedProfile>()
/** Adds a profile, and binds a role to its user. */
export const addUserCall = adminCall('user-add', {
  user: field.string,
  days: field.number,
  role: field.string,
  namespace: field.optional(field.string),
  force: field.optional(field.boolean),
})
  .logs('user', 'role', 'namespace', 'force')
  .returns<AddedProfile>()
export const listCall = adminCall('connect-list').reads().delegable().returns<ConnectReport>()
/** The number of profiles. Unlike the list, it contacts no other node. */
export const countCall = adminCall('connect-count').reads().delegable().returns<number>()
/** Deletes the record of the profile with this complete ID. The caller has revoked its certificate. */
export const removeCall = adminCall('connect-remove', { id: field.string }).logs('id').returns<void>()
