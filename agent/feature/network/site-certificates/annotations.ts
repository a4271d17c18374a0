/** cert-manager's annotations of Ingresses and Gateways. Pure. */
import { parseDuration } from '../../../../api/schema/form.ts'

/** Special issuer names: the cluster's own CA, and the issuer that is used if the named one does not exist. */
export const ownIssuer = 'skein'
export const defaultIssuer = 'default'

const keyKinds = ['ECDSA 256', 'ECDSA 384', 'RSA 2048', 'RSA 3072', 'RSA 4096'] as const
export type KeyKind = (typeof keyKinds)[number]

/** The requested properties of a certificate, other than its hosts. */
export interface Terms {
  issuer: string
  key: KeyKind
  /** No annotation names the size, so a key of another size stays until its certificate is renewed. */
  hasDefaultKeySize: boolean
  /** Its names beside the hosts, the common name first. */
  moreNames: string[]
  /** Applies to the cluster's own CA. An ACME server chooses the lifetime itself. */
  lifetimeMs: number
  renewBeforeMs?: number
  renewBeforePercent?: number
}

type Annotations = Readonly<Record<string, string>>

const prefix = 'cert-manager.io/'
const hourMs = 3600_000
const understood = [
  'cluster-issuer',
  'issuer',
  'common-name',
  'alt-names',
  'duration',
  'renew-before',
  'renew-before-percentage',
  'private-key-algorithm',
  'private-key-size',
].map((name) => prefix + name)

/** Undefined where the annotations ask for no certificate. */
export function issuerNamedBy(annotations: Annotations): string | undefined {
  const named = annotations[`${prefix}cluster-issuer`] || annotations[`${prefix}issuer`]
  return named || (annotations['kubernetes.io/tls-acme']?.toLowerCase() === 'true' ? defaultIssuer : undefined)
}

export function ignoredAmong(annotations: Annotations): string[] {
  return Object.keys(annotations).filter(
    (key) => (key.startsWith(prefix) || key.startsWith(`acme.${prefix}`)) && !understood.includes(key),
  )
}

/** Throws with what is expected. */
export function termsOf(annotations: Annotations): Terms {
  const text = (name: string) => annotations[prefix + name]?.trim()
  const number = (name: string, parse: (text: string) => number, least: number, most: number, expected: string) => {
    if (text(name) === undefined) return undefined
    const value = parse(text(name)!)
    if (value >= least && value <= most) return value
    throw new Error(`${prefix}${name}: expected ${expected}`)
  }
  const inMs = (duration: string) => (parseDuration(duration) ?? 0) / 1e6
  const size = text('private-key-size')
  const algorithm = text('private-key-algorithm')?.toUpperCase() ?? (Number(size) > 1000 ? 'RSA' : 'ECDSA')
  const key = keyKinds.find((kind) => kind === `${algorithm} ${size ?? (algorithm === 'RSA' ? 3072 : 384)}`)
  if (key === undefined)
    throw new Error(`${prefix}private-key-algorithm and -size: expected one of ${keyKinds.join(', ')}`)
  return {
    issuer: issuerNamedBy(annotations) ?? defaultIssuer,
    key,
    hasDefaultKeySize: size === undefined,
    moreNames: `${text('common-name') ?? ''},${text('alt-names') ?? ''}`
      .toLowerCase()
      .split(',')
      .map((name) => name.trim())
      .filter(Boolean),
    // Certificates cannot be revoked, so none lives longer than a year.
    lifetimeMs: number('duration', inMs, hourMs, 8784 * hourMs, 'from 1h to 8784h') ?? 2160 * hourMs,
    renewBeforeMs: number('renew-before', inMs, 5 * 60_000, Number.POSITIVE_INFINITY, '5m or more, such as 360h'),
    renewBeforePercent: number('renew-before-percentage', Number, 1, 99, 'a number from 1 to 99'),
  }
}
