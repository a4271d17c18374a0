import { createHash, X509Certificate } from 'node:crypto'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { DesiredCertificate } from './desired-certificates.ts'

/** On the Secrets that Skein has filled. */
export const issuedLabel = 'skein.local/certificate'
/** Who signed: `skein`, or the directory of an ACME server. */
const signerAnnotation = 'skein.local/certificate-signer'
/** The issuer's name, because several issuers can use one server. */
const issuerAnnotation = 'skein.local/certificate-issuer'
/** The terms that it was made by. */
const termsAnnotation = 'skein.local/certificate-terms'
/**
 * The digest of `tls.crt`. A user who applies their own certificate leaves the label in place, but owns the Secret
 * then.
 */
const digestAnnotation = 'skein.local/certificate-sha256'

/** All PEM, except the issuer's name. */
export interface Issued {
  chain: string
  key: string
  authority?: string
  issuer?: string
}

/** What a Secret of ours holds. */
export interface StoredCertificate {
  signer: string
  issuer?: string
  terms: string
  names: string[]
  beginMs: number
  endMs: number
}

const digestOf = (base64 = '') => createHash('sha256').update(base64, 'base64').digest('hex')

/** The terms whose change requires a new certificate. */
export function termsText({ terms }: DesiredCertificate): string {
  return `${terms.key}, ${terms.lifetimeMs / 3600_000}h`
}

/** Undefined for a Secret that is somebody else's. */
export function storedCertificateIn({
  metadata: { annotations = {}, labels = {} } = {},
  data = {},
}: Secret): StoredCertificate | undefined {
  if (!(issuedLabel in labels) || annotations[digestAnnotation] !== digestOf(data['tls.crt'])) return undefined
  try {
    const { subjectAltName = '', validFrom, validTo } = new X509Certificate(Buffer.from(data['tls.crt']!, 'base64'))
    return {
      signer: annotations[signerAnnotation] ?? '',
      issuer: annotations[issuerAnnotation],
      terms: annotations[termsAnnotation] ?? '',
      names: subjectAltName.split(', ').map((name) => name.replace('DNS:', '')),
      beginMs: Date.parse(validFrom),
      endMs: Date.parse(validTo),
    }
  } catch {
    // No certificate, so not what we wrote.
    return undefined
  }
}

/** What others have added to the Secret stays. It has no owner: as with cert-manager, it outlives its Ingress. */
export function secretOf(
  wish: DesiredCertificate,
  signer: string,
  { chain, key, authority, issuer = signer }: Issued,
  before: Secret = {},
): Secret {
  const { 'ca.crt': _, ...others } = before.data ?? {}
  const data = {
    ...others,
    'tls.crt': btoa(chain),
    'tls.key': btoa(key),
    ...(authority && { 'ca.crt': btoa(authority) }),
  }
  const annotations = {
    [signerAnnotation]: signer,
    [issuerAnnotation]: issuer,
    [termsAnnotation]: termsText(wish),
    [digestAnnotation]: digestOf(data['tls.crt']),
  }
  return {
    ...before,
    metadata: {
      ...before.metadata,
      name: wish.secretName,
      namespace: wish.namespace,
      labels: { ...before.metadata?.labels, [issuedLabel]: 'true' },
      annotations: { ...before.metadata?.annotations, ...annotations },
    },
    type: 'kubernetes.io/tls',
    data,
  }
}
