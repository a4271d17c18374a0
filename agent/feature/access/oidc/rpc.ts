import type { UserInfo } from '../../../../api/object/user.ts'
import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'

export interface OidcStatus {
  issuers: { url: string; audiences: string[]; keyIds: string[]; problem?: string }[]
  /** The buttons on the dashboard's sign-in page. */
  signIn: string[]
  problems: string[]
}

/** Fetches each provider's keys first. */
export const statusCall = adminCall('oidc-status').reads().delegable().returns<OidcStatus>()
export const checkCall = adminCall('oidc-check', { token: field.string }).reads().returns<UserInfo>()
