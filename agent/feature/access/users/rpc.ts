import { X509Certificate } from 'node:crypto'
import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { CertificateSummary, UserOverview } from './shared/summary.ts'

/** Something that may still give a revoked user access. */
export interface Leftover {
  kind: string
  namespace?: string
  name: string
  reason: 'names the user' | 'written by the user' | 'requested by the user'
}

export interface Revoked {
  /** The known certificates that have lost access. */
  certificates: CertificateSummary[]
  /** Users with a working certificate whose name differs only in case, prefix or mail domain. */
  similarUsers: string[]
  /** False without quorum: the revocation applies on the nodes that were reached, and is committed later. */
  isCommitted: boolean
  unconfirmedNodes: string[]
  leftovers: Leftover[]
  /** Whether the caller uses the API, or a certificate of the group system:masters still works. */
  hasAdministrator: boolean
}

/** Either a user's name, or the beginning of a certificate's ID. */
export interface Target {
  name?: string
  id?: string
}

const target = { name: field.optional(field.string), id: field.optional(field.string) }

export const listCall = adminCall('user-list').reads().delegable().returns<UserOverview>()
export const recordCall = adminCall('user-record', { certificatePem: field.string })
  .withoutHistory()
  .logsAs(({ certificatePem }) => ({ subject: new X509Certificate(certificatePem).subject.split('\n') }))
  .returns<{
    isNameRevoked: boolean
  }>()
export const revokeCall = adminCall('user-revoke', target).logs('name', 'id').returns<Revoked>()
/** Returns the target's certificates in their new state. */
export const admitCall = adminCall('user-admit', target)
  .logs('name', 'id')
  .returns<{ certificates: CertificateSummary[] }>()

/** Returns a kubeconfig with its private key. */
export const kubeconfigCall = adminCall('user-kubeconfig', {
  user: field.string,
  groups: field.array(field.string),
  days: field.number,
  server: field.optional(field.string),
  siteServer: field.optional(field.string),
})
  .logs('user', 'groups')
  .returns<{ text: string; notes: string[] }>()
