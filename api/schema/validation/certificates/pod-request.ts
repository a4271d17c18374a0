/** Upstream: ValidatePodCertificateRequest* of pkg/apis/certificates/validation. */
import type { KeyObject } from 'node:crypto'
import type { PodCertificateRequest } from '../../generated/types/certificates-v1beta1.ts'
import { validateConditions } from '../rule/condition.ts'
import { type FieldErrors, omitted } from '../rule/field-error.ts'
import { dnsSubdomain } from '../rule/format.ts'
import { validateAnnotations } from '../rule/metadata.ts'
import { pemBlocks } from './pem.ts'
import { requestedKey } from './signed-request.ts'
import { validateSignerName } from './signing-request.ts'
import { certificateOf } from './trust-bundle.ts'

const [hourSeconds, daySeconds] = [3600, 86_400]
const refreshMarginMs = 600_000
const maxRequestBytes = 10 << 10
const maxChainBytes = 100 << 10

export function validateLifetime(seconds: number, signerName: string, path: string, errors: FieldErrors): void {
  const most = /(^|\.)kubernetes\.io\//.test(signerName) ? daySeconds : 91 * daySeconds
  if (seconds < hourSeconds)
    errors.invalid(path, seconds, `if provided, maxExpirationSeconds must be >= ${hourSeconds}`)
  if (seconds > most) errors.invalid(path, seconds, `if provided, maxExpirationSeconds must be <= ${most}`)
}

export function validateUserAnnotations(
  all: Record<string, string> | undefined,
  path: string,
  errors: FieldErrors,
): void {
  validateAnnotations(all, path, errors)
  for (const key of Object.keys(all ?? {})) {
    if (!key.includes('/')) errors.invalid(path, key, 'must be a domain-prefixed key (such as "acme.io/foo")')
  }
}

export function validatePodRequest(request: PodCertificateRequest, errors: FieldErrors): void {
  const spec: Partial<PodCertificateRequest['spec']> = request.spec ?? {}
  const { signerName = '', maxExpirationSeconds = daySeconds, stubPKCS10Request = '' } = spec
  validateSignerName(signerName, 'spec.signerName', errors)
  validateLifetime(maxExpirationSeconds, signerName, 'spec.maxExpirationSeconds', errors)
  validateUserAnnotations(spec.unverifiedUserAnnotations, 'spec.unverifiedUserAnnotations', errors)
  for (const of of ['pod', 'serviceAccount', 'node'] as const) {
    const [name = '', uid = ''] = [spec[`${of}Name`], spec[`${of}UID`]]
    errors.invalidAll(`spec.${of}Name`, name, dnsSubdomain(name))
    if (uid === '') errors.invalid(`spec.${of}UID`, uid, 'must not be empty')
    if (uid.length > 128) errors.tooLong(`spec.${of}UID`, 128)
  }
  for (const older of ['pkixPublicKey', 'proofOfPossession'] as const) {
    if (spec[older]) errors.forbidden(`spec.${older}`, 'deprecated: use stubPKCS10Request')
  }
  const der = Buffer.from(stubPKCS10Request ?? '', 'base64')
  const key = der.length > maxRequestBytes ? `may not be more than ${maxRequestBytes} bytes` : requestedKey(der)
  const wrong = typeof key === 'string' ? key : wrongKey(key)
  if (wrong) errors.invalid('spec.stubPKCS10Request', omitted, wrong)
}

function wrongKey({ asymmetricKeyType, asymmetricKeyDetails: details }: KeyObject): string | undefined {
  const known: unknown[] = ['ed25519', 'prime256v1', 'secp384r1', 'secp521r1', 3072, 4096]
  if (known.includes(details?.namedCurve ?? details?.modulusLength ?? asymmetricKeyType)) return undefined
  return 'the key must be Ed25519, ECDSA with P256, P384 or P521, or RSA with 3072 or 4096 bits'
}

export function validatePodRequestStatus(request: PodCertificateRequest, errors: FieldErrors): void {
  const { conditions = [], ...issued } = request.status ?? {}
  validateConditions(conditions, 'status.conditions', errors)
  for (const [i, { type, status }] of conditions.entries()) {
    const at = `status.conditions[${i}]`
    errors.supported(`${at}.type`, type, ['Issued', 'Denied', 'Failed'])
    errors.supported(`${at}.status`, status, ['True'])
    if (i > 0)
      errors.invalid(`${at}.type`, type, 'There may be at most one condition with type "Issued", "Denied", or "Failed"')
  }
  if (conditions[0]?.type === 'Issued') {
    const [field, detail] = wrongIssue(request) ?? []
    if (detail) errors.invalid(`status.${field}`, omitted, detail)
  } else if (Object.values(issued).some(Boolean)) {
    errors.invalid('status', omitted, 'non-condition status fields must be empty unless the certificate is issued')
  }
}

function wrongIssue({ spec, status }: PodCertificateRequest): [field: string, detail: string] | undefined {
  const { certificateChain = '', notBefore, notAfter, beginRefreshAt } = status!
  const chain = 'certificateChain'
  if (certificateChain.length > maxChainBytes) return [chain, `may not be more than ${maxChainBytes} bytes`]
  const [leaf, ...above] = pemBlocks(certificateChain).map(
    ({ type, bytes }) => type === 'CERTIFICATE' && certificateOf(bytes),
  )
  if (!leaf || !above.every(Boolean))
    return [chain, 'issued certificate chain must consist entirely of CERTIFICATE PEM blocks']
  const key = requestedKey(Buffer.from(spec.stubPKCS10Request ?? '', 'base64'))
  if (typeof key === 'string' || !key.equals(leaf.publicKey))
    return [chain, 'leaf certificate was not issued to the requested public key']
  const [fromMs, toMs] = [Date.parse(leaf.validFrom), Date.parse(leaf.validTo)]
  if (Date.parse(notBefore ?? '') !== fromMs)
    return ['notBefore', 'must be set to the NotBefore time encoded in the leaf certificate']
  if (Date.parse(notAfter ?? '') !== toMs)
    return ['notAfter', 'must be set to the NotAfter time encoded in the leaf certificate']
  const [seconds, most] = [(toMs - fromMs) / 1000, spec.maxExpirationSeconds ?? daySeconds]
  if (seconds < hourSeconds || seconds > most)
    return [chain, `leaf certificate lifetime must be >= 1 hour and <= spec.maxExpirationSeconds (${most})`]
  const refreshMs = Date.parse(beginRefreshAt ?? '')
  if (refreshMs >= fromMs + refreshMarginMs && refreshMs <= toMs - refreshMarginMs) return undefined
  return ['beginRefreshAt', 'must be present and in the range [notbefore+10min, notafter-10min]']
}
