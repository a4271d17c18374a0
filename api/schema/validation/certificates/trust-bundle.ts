/** Upstream: ValidateClusterTrustBundle of pkg/apis/certificates/validation. */
import { X509Certificate } from 'node:crypto'
import type { ClusterTrustBundle } from '../../generated/types/certificates-v1beta1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsSubdomain } from '../rule/format.ts'
import { pemBlocks } from './pem.ts'
import { validateSignerName } from './signing-request.ts'

const maxBytes = 1 << 20

export function certificateOf(der: Buffer): X509Certificate | undefined {
  try {
    return new X509Certificate(der)
  } catch {
    return undefined
  }
}

/** The name says whose a bundle is, so that nobody else can take it. */
function wrongName(name: string, signerName: string): string[] {
  if (signerName === '') {
    return name.includes(':')
      ? ['ClusterTrustBundle without signer name must not have ":" in its name']
      : dnsSubdomain(name)
  }
  const prefix = `${signerName.replaceAll('/', ':')}:`
  if (name.startsWith(prefix)) return dnsSubdomain(name.slice(prefix.length))
  return [`ClusterTrustBundle for signerName ${signerName} must be named with prefix ${prefix}`]
}

export function validateTrustBundle({ metadata, spec }: ClusterTrustBundle, errors: FieldErrors): void {
  const { signerName = '', trustBundle = '' } = spec ?? {}
  if (metadata?.name) errors.invalidAll('metadata.name', metadata.name, wrongName(metadata.name, signerName))
  if (signerName !== '') validateSignerName(signerName, 'spec.signerName', errors)
  if (trustBundle.length > maxBytes) errors.tooLong('spec.trustBundle', maxBytes)
  else errors.invalidAll('spec.trustBundle', '<value omitted>', wrongAnchors(trustBundle))
}

function wrongAnchors(text: string): string[] {
  const blocks = pemBlocks(text)
  if (blocks.length === 0) return ['at least one trust anchor must be provided']
  const seen = new Map<string, number>()
  return blocks.flatMap(({ type, hasHeaders, bytes }, i) => {
    if (type !== 'CERTIFICATE') return `entry ${i} has bad block type: ${type}`
    if (hasHeaders) return `entry ${i} has PEM block headers`
    const certificate = certificateOf(bytes)
    if (!certificate) return `entry ${i} does not parse as X.509`
    if (!certificate.ca) return `entry ${i} does not have the CA bit set`
    const twin = seen.get(certificate.fingerprint256)
    seen.set(certificate.fingerprint256, i)
    return twin === undefined ? [] : `duplicate trust anchor (indices [${twin} ${i}])`
  })
}
