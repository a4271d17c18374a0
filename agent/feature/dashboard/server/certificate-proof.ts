import { verify, X509Certificate } from 'node:crypto'
import { type ClientCertificate, certificateUser } from '../../../../api/auth/certificate-user.ts'
import { type CertificateProof, provenText } from '../model/protocol.ts'

const clientAuthentication = '1.3.6.1.5.5.7.3.2'

/**
 * What TLS does with a client certificate, for browsers, into which nobody likes to import one: the cluster's authority
 * has signed it for a client, and its key has signed our challenge. Else undefined. Its dates are judged at each request.
 */
export function provenCertificate(
  proof: CertificateProof,
  origin: string,
  authorityPem: string,
): ClientCertificate | undefined {
  const authority = new X509Certificate(authorityPem)
  try {
    const certificate = new X509Certificate(proof.certificate)
    if (!certificate.checkIssued(authority) || !certificate.verify(authority.publicKey)) return undefined
    const fields = certificate.toLegacyObject()
    if (!fields.ext_key_usage?.includes(clientAuthentication)) return undefined
    const key = certificate.publicKey
    const hash = key.asymmetricKeyType === 'ed25519' ? null : 'sha256'
    const text = Buffer.from(provenText(origin, proof.challenge))
    if (!verify(hash, text, { key, dsaEncoding: 'ieee-p1363' }, Buffer.from(proof.signature, 'base64')))
      return undefined
    const user = certificateUser(fields)
    return user && { user, fromMs: Date.parse(fields.valid_from), toMs: Date.parse(fields.valid_to) }
  } catch {
    // What is no certificate or no signature proves nothing either.
    return undefined
  }
}
