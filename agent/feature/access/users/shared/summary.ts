/** The API group of UserReport. */
export const reportGroup = 'authentication.skein.local'

/** `unrecorded` certificates work. They become `refused` once only recorded certificates are accepted. */
export type CertificateState = 'active' | 'unrecorded' | 'refused' | 'suspended' | 'revoked' | 'expired'

export interface CertificateSummary {
  id: string
  name: string
  groups: string[]
  state: CertificateState
  expiresMs: number
  /** When it was recorded. For an unrecorded certificate: when it was last used, to the hour. */
  timeMs: number
  /** The node that issued it, or where the unrecorded certificate was last used. */
  node: string
  /** The user who created its CertificateSigningRequest. */
  requester?: string
  /** Only in `skein user list`: the roles of the user and its groups, as `ROLE` or `NAMESPACE/ROLE`. */
  roles?: string[]
}

export interface UserOverview {
  certificates: CertificateSummary[]
  revokedUsers: { name: string; timeMs: number; node: string }[]
  isRecordedOnly: boolean
}

export const shortIdLength = 12
export const shortId = (id: string): string => id.slice(0, shortIdLength)
