import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import { type Certificate, digestOf } from './model.ts'

export interface ReadCertificate extends Certificate {
  leaf: X509Certificate
  expiresMs: number
}

const maxChain = 10
const begin = '-----BEGIN CERTIFICATE-----'
const known = new WeakMap<Secret, ReadCertificate | string>()

/** A Secret's value as text, without a byte order mark or carriage returns. */
export const secretText = ({ data }: Secret, key: string): string =>
  new TextDecoder().decode(Buffer.from(data?.[key] ?? '', 'base64')).replaceAll('\r', '')

/**
 * The Secret's certificate, or an error text that continues "the Secret NAME ...". Cached for each version of the
 * Secret.
 */
export function certificateIn(secret: Secret): ReadCertificate | string {
  if (!known.has(secret)) known.set(secret, read(secret))
  return known.get(secret)!
}

/** Parses certificates ahead of a plan, in slices. A thousand new ones would block the event loop for a second. */
export async function readCertificates(secrets: readonly Secret[]): Promise<void> {
  let sinceMs = performance.now()
  for (const secret of secrets) {
    if (secret.data?.['tls.crt']) certificateIn(secret)
    if (performance.now() - sinceMs < 5) continue
    await new Promise(setImmediate)
    sinceMs = performance.now()
  }
}

function read(secret: Secret): ReadCertificate | string {
  const blocks = secretText(secret, 'tls.crt').split(begin).slice(1)
  if (blocks.length > maxChain) return `has more than ${maxChain} certificates in tls.crt: keep only the chain`
  const chain = parsed(() => blocks.map((block) => new X509Certificate(begin + block)))
  const leaf = chain?.[0]
  if (!leaf) return 'has no certificate in tls.crt: put one there, as PEM'
  const key = parsed(() => createPrivateKey(secretText(secret, 'tls.key')))
  if (!key) return 'has no private key in tls.key: put one there, as PEM and without a passphrase'
  if (!parsed(() => leaf.checkPrivateKey(key))) {
    return 'has a certificate that does not match its key: tls.crt must begin with the certificate of tls.key'
  }
  // Serialized again, so that HAProxy reads only what was parsed here.
  const pem = [...chain.map(String), key.export({ type: 'pkcs8', format: 'pem' })].join('\n')
  const names = (leaf.subjectAltName ?? '')
    .split(', ')
    .flatMap((name) => /^dns:((?:\*\.)?[a-z0-9.-]+)$/.exec(name.slice(0, 257).toLowerCase())?.[1] ?? [])
  return { id: digestOf(pem), pem, names, leaf, expiresMs: Date.parse(leaf.validTo) }
}

/** The parser's error is dropped: it is not helpful, and might quote a key. */
function parsed<T>(parse: () => T): T | undefined {
  try {
    return parse()
  } catch {
    return undefined
  }
}
