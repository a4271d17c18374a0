/** The records under `users/KIND/SUBJECT` in the store, as JSON. Fields may be added. */
import { X509Certificate } from 'node:crypto'
import { type ClientCertificate, clientCertificateOf } from '../../../../api/auth/certificate-user.ts'
import { userKeys } from './state.ts'

interface Stamp {
  /** Cluster time. If two records have the same key, the later record wins. */
  timeMs: number
  node: string
}

export interface CertificateRecord extends Stamp {
  name: string
  groups: string[]
  expiresMs: number
  requester?: string
  /** Root issued it while the name was revoked. This is the `timeMs` of that revocation, which does not apply to it. */
  exemptFromMs?: number
}

/** A cleared mark is kept, so that a returning node does not set it again from its pending changes. */
export interface Mark extends Stamp {
  isSet: boolean
}

/** The subject is a certificate's ID, except for `revokedName` and `policy`. */
export interface Records {
  certificate: CertificateRecord
  /** An unrecorded certificate that was used. */
  seen: CertificateRecord
  revoked: Mark
  suspended: Mark
  revokedName: Mark
  policy: Mark
}

export type Kind = keyof Records
export type MarkKind = Exclude<Kind, 'certificate' | 'seen'>
export type Tables = { readonly [Key in Kind]: Map<string, Records[Key]> }

export interface UserChange<Key extends Kind = Kind> {
  kind: Key
  subject: string
  value: Records[Key]
}

export const recordedOnlyPolicy = 'recorded-only'

export const emptyTables = (): Tables => ({
  certificate: new Map(),
  seen: new Map(),
  revoked: new Map(),
  suspended: new Map(),
  revokedName: new Map(),
  policy: new Map(),
})

export const keyOf = ({ kind, subject }: Omit<UserChange, 'value'>): string =>
  `${userKeys.prefix}${kind}/${encodeURIComponent(subject)}`

export function recordOf({ user, toMs }: ClientCertificate, stamp: Stamp): CertificateRecord {
  const groups = user.groups.filter((group) => group !== 'system:authenticated')
  return { name: user.name, groups, expiresMs: toMs, ...stamp }
}

const clientAuthentication = '1.3.6.1.5.5.7.3.2'

/** Undefined for a certificate that identifies no client. */
export function certificateChange(pem: string, stamp: Stamp): UserChange<'certificate'> | undefined {
  const fields = new X509Certificate(pem).toLegacyObject()
  const certificate = clientCertificateOf(fields)
  if (!certificate || fields.ext_key_usage?.includes(clientAuthentication) === false) return undefined
  return { kind: 'certificate', subject: certificate.id, value: recordOf(certificate, stamp) }
}

/** The title of these changes in the history. */
export function messageFor([first, ...others]: readonly UserChange[]): string {
  const { kind, subject, value } = first!
  const more = others.length > 0 ? `, and ${others.length} more records` : ''
  if ('name' in value) return `record a certificate of the user ${value.name}${more}`
  if (kind === 'policy') return `turn ${value.isSet ? 'on' : 'off'} the user policy ${subject}${more}`
  const verb = !value.isSet ? 'admit' : kind === 'suspended' ? 'suspend' : 'revoke'
  return `${verb} the ${kind === 'revokedName' ? 'user' : 'certificate'} ${subject}${more}`
}
