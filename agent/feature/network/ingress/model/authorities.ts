import { X509Certificate } from 'node:crypto'
import type { Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import { secretText } from './certificates.ts'
import { type Authority, digestOf } from './model.ts'

const maxCertificates = 32
const known = new WeakMap<Secret, Authority | string>()

/** The Secret's CA certificates, or an error text that continues "the Secret NAME ...". Cached for each version. */
export function authorityIn(secret: Secret): Authority | string {
  if (!known.has(secret)) known.set(secret, read(secret))
  return known.get(secret)!
}

const blocksOf = (text: string, label: string): Buffer[] =>
  text
    .split(`-----BEGIN ${label}-----`)
    .slice(1)
    .map((block) => Buffer.from(block.split('-', 1)[0]!, 'base64'))

function read(secret: Secret): Authority | string {
  const blocks = blocksOf(secretText(secret, 'ca.crt') || secretText(secret, 'tls.ca'), 'CERTIFICATE')
  if (blocks.length === 0 || blocks.length > maxCertificates)
    return `needs 1 to ${maxCertificates} CA certificates in ca.crt, as PEM`
  let certificates: X509Certificate[]
  try {
    certificates = blocks.map((block) => new X509Certificate(block))
  } catch {
    return 'has a damaged certificate in ca.crt: replace it'
  }
  const revoked = blocksOf(secretText(secret, 'ca.crl'), 'X509 CRL')
    .map(
      (block) =>
        `-----BEGIN X509 CRL-----\n${block.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END X509 CRL-----\n`,
    )
    .join('')
  if (secret.data?.['ca.crl'] && !revoked) return 'has no revocation list in ca.crl: put one there, as PEM'
  const pem = certificates.join('\n')
  const id = digestOf(pem + revoked)
  const signatures = certificates.map(({ raw }) => raw.subarray(-16).toString('hex').toUpperCase())
  return { id, signatures, files: () => ({ pem, revoked }) }
}
