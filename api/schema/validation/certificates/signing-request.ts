/** Upstream: pkg/apis/certificates/validation, and ValidateSignerName of pkg/apis/core/validation. */
import { X509Certificate } from 'node:crypto'
import type { CertificateSigningRequest } from '../../generated/types/certificates-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, dnsSubdomain } from '../rule/format.ts'
import { pemBlocks } from './pem.ts'
import { csrError } from './signed-request.ts'

const usageNames = [
  'any',
  'cert sign',
  'client auth',
  'code signing',
  'content commitment',
  'crl sign',
  'data encipherment',
  'decipher only',
  'digital signature',
  'email protection',
  'encipher only',
  'ipsec end system',
  'ipsec tunnel',
  'ipsec user',
  'key agreement',
  'key encipherment',
  'microsoft sgc',
  'netscape sgc',
  'ocsp signing',
  's/mime',
  'server auth',
  'signing',
  'timestamping',
]
/** Nobody looks for a request by its name. */
export const anyName = (): string[] => []

const shortestSeconds = 600

export function validateSigningRequest({ spec }: CertificateSigningRequest, errors: FieldErrors): void {
  const { request = '', usages = [], signerName = '', expirationSeconds } = spec
  const wrong = csrError(Buffer.from(request, 'base64').toString('latin1'))
  if (wrong) errors.invalid('spec.request', request === '' ? null : request, wrong)
  if (usages.length === 0) errors.required('spec.usages')
  const seen = new Set<string>()
  for (const [i, usage] of usages.entries()) {
    errors.supported(`spec.usages[${i}]`, usage, usageNames)
    if (seen.has(usage)) errors.duplicate(`spec.usages[${i}]`, usage)
    seen.add(usage)
  }
  if (signerName === 'kubernetes.io/legacy-unknown') {
    errors.invalid('spec.signerName', signerName, 'the legacy signerName is not allowed via this API version')
  } else validateSignerName(signerName, 'spec.signerName', errors)
  if (expirationSeconds !== undefined && expirationSeconds < shortestSeconds) {
    const detail = 'may not specify a duration less than 600 seconds (10 minutes)'
    errors.invalid('spec.expirationSeconds', expirationSeconds, detail)
  }
}

const maxDomainBytes = 253
const maxNameBytes = maxDomainBytes + 1 + 253 + 63 + 1

export function validateSignerName(name: string, path: string, errors: FieldErrors): void {
  if (name === '') {
    errors.required(path)
    return
  }
  const [domain = '', signer = '', ...more] = name.split('/')
  if (more.length > 0 || !name.includes('/')) {
    errors.invalid(path, name, "must be a fully qualified domain and path of the form 'example.com/signer-name'")
    return
  }
  if (domain.length > maxDomainBytes) errors.tooLong(path, maxDomainBytes)
  // The first of the labels that is wrong says enough.
  const check = (text: string, rule: (label: string) => string[]) => {
    const label = text.split('.').find((part) => rule(part).length > 0)
    for (const detail of label === undefined ? [] : rule(label)) {
      errors.invalid(path, text, `validating label ${JSON.stringify(label)}: ${detail}`)
    }
  }
  check(domain, dnsLabel)
  if (!domain.includes('.')) {
    errors.invalid(path, domain, 'should be a domain with at least two segments separated by dots')
  }
  check(signer, dnsSubdomain)
  if (name.length > maxNameBytes) errors.tooLong(path, maxNameBytes)
}

type Status = NonNullable<CertificateSigningRequest['status']>

/** Of a write through `status` or `approval`. */
export function validateRequestStatus({ conditions = [], certificate }: Status, errors: FieldErrors): void {
  const seen = new Set<string>()
  for (const [i, { type, status }] of conditions.entries()) {
    const at = `status.conditions[${i}]`
    if (!type) errors.required(`${at}.type`)
    const isFinal = ['Approved', 'Denied', 'Failed'].includes(type)
    errors.oneOf(`${at}.status`, status, isFinal ? ['True'] : ['True', 'False', 'Unknown'])
    if (seen.has(type)) errors.duplicate(`${at}.type`, type)
    seen.add(type)
  }
  if (seen.has('Approved') && seen.has('Denied')) {
    const last = conditions.findLast(({ type }) => type === 'Approved' || type === 'Denied')
    errors.invalid('status.conditions', last?.type, 'Approved and Denied conditions are mutually exclusive')
  }
  const wrong = certificate ? wrongCertificate(Buffer.from(certificate, 'base64').toString('latin1')) : undefined
  if (wrong) errors.invalid('status.certificate', '<certificate data>', wrong)
}

function wrongCertificate(text: string): string | undefined {
  const blocks = pemBlocks(text)
  if (blocks.length === 0) return 'must contain at least one CERTIFICATE PEM block'
  for (const { type, hasHeaders, bytes } of blocks) {
    if (type !== 'CERTIFICATE') return `only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(type)}`
    if (hasHeaders) return 'no PEM block headers are permitted'
    try {
      new X509Certificate(bytes)
    } catch {
      return 'x509: malformed certificate'
    }
  }
  return undefined
}
