import { verify, X509Certificate } from 'node:crypto'
import { type ClientCertificate, clientCertificateOf } from '../../../../../api/auth/certificate-user.ts'
import { type CertificateProof, provenText } from '../model/protocol.ts'

const clientAuthentication = '1.3.6.1.5.5.7.3.2'

/**
 * Verifies a client certificate as TLS would, without the user importing it into the browser: the cluster CA signed it
 * for client authentication, and its key signed the challenge. Returns undefined otherwise. Its validity period is
 * checked at each request.
 */
export function provenCertificate(
  proof: CertificateProof,
  origin: string,
  clientCas: readonly string[],
): ClientCertificate | undefined {
  const cas = clientCas.map((pem) => new X509Certificate(pem))
  try {
    const certificate = new X509Certificate(proof.certificate)
    if (!cas.some((ca) => certificate.checkIssued(ca) && certificate.verify(ca.publicKey))) return undefined
    const fields = certificate.toLegacyObject()
    if (!fields.ext_key_usage?.includes(clientAuthentication)) return undefined
    const key = certificate.publicKey
    const hash = key.asymmetricKeyType === 'ed25519' ? null : 'sha256'
    const text = Buffer.from(provenText(origin, proof.challenge))
    if (!verify(hash, text, { key, dsaEncoding: 'ieee-p1363' }, Buffer.from(proof.signature, 'base64')))
      return undefined
    return clientCertificateOf(fields)
  } catch {
    // A malformed certificate or signature is simply an invalid proof.
    return undefined
  }
}
