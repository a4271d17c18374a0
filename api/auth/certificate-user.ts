import { hash } from 'node:crypto'
import type { PeerCertificate } from 'node:tls'
import type { UserInfo } from '../object/user.ts'

export type CertificateUser = UserInfo

/** Whose a client's certificate is, and when. A connection may outlast it. */
export interface ClientCertificate {
  user: CertificateUser
  fromMs: number
  toMs: number
  /** See `certificateId`. Absent if root on this node vouches for the user, without a certificate. */
  id?: string
  /** Without an ID: the revocation of this name that root overrode. See `Revocations.revokedAtMs`. */
  exemptFromMs?: number
}

/** Stands for whoever shows a certificate that is revoked or not valid now: 401, unless a token says who it is. */
export const outdated: CertificateUser = { name: '', groups: [] }

/** To be asked at each request. */
export function userAt(certificate: ClientCertificate | undefined, nowMs: number): CertificateUser | undefined {
  if (!certificate) return undefined
  return certificate.fromMs <= nowMs && nowMs <= certificate.toMs ? certificate.user : outdated
}

/** CN is the user, each O a group (k8s.io/apiserver x509 request). Undefined without a CN. */
function certificateUser(certificate: PeerCertificate | undefined): CertificateUser | undefined {
  const subject = certificate?.subject as { CN?: string | string[]; O?: string | string[] } | undefined
  const name = Array.isArray(subject?.CN) ? subject.CN[0] : subject?.CN
  if (!name) return undefined
  const organizations = subject?.O === undefined ? [] : Array.isArray(subject.O) ? subject.O : [subject.O]
  return { name, groups: [...organizations, 'system:authenticated'] }
}

/** The caller has verified the signature. Undefined without a CN. */
export function clientCertificateOf(fields: PeerCertificate): (ClientCertificate & { id: string }) | undefined {
  const user = certificateUser(fields)
  if (!user) return undefined
  const [id, toMs] = [certificateId(fields.raw), Date.parse(fields.valid_to)]
  user.credential = { name: user.name, id, expiresMs: toMs }
  return { user, fromMs: Date.parse(fields.valid_from), toMs, id }
}

/**
 * The SHA-256 of the signed part (RFC 5280's tbsCertificate), in hex. The usual fingerprint also covers the signature, and
 * anybody can turn an ECDSA signature into a second valid signature.
 */
function certificateId(der: Buffer): string {
  const contentOf = (offset: number) => {
    const first = der[offset + 1]!
    const lengthBytes = first < 0x80 ? 0 : first - 0x80
    const start = offset + 2 + lengthBytes
    return { start, end: start + (lengthBytes === 0 ? first : der.readUIntBE(offset + 2, lengthBytes)) }
  }
  const { start } = contentOf(0)
  return hash('sha256', der.subarray(start, contentOf(start).end))
}
