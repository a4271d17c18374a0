// @peculiar/x509 2.2 wants this polyfill loaded before it.
import 'reflect-metadata'
import { AuthorityKeyIdentifierExtension, X509Certificate } from '@peculiar/x509'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { Account, parsed } from './acme-account.ts'
import type { Issuer } from './settings.ts'

const hourMs = 3600_000
const defaultIntervalMs = 6 * hourMs

/** The certificate's identifier in ACME Renewal Information (RFC 9773, section 4.1). */
export function renewalId({ data = {} }: Secret): string | undefined {
  const certificate = new X509Certificate(atob(data['tls.crt']!))
  const keyId = certificate.getExtension(AuthorityKeyIdentifierExtension)?.keyId
  // DER needs a leading zero to keep the number positive.
  const serial = certificate.serialNumber.replace(/^[89a-f]/i, '00$&')
  return keyId && [keyId, serial].map((hex) => Buffer.from(hex, 'hex').toString('base64url')).join('.')
}

/** When the CAs want certificates to be renewed, by the key of the Secret. */
export class RenewalAdvice {
  readonly #known = new Map<string, { id?: string; renewMs: number; askMs: number }>()

  /** Infinite without advice. */
  async renewalMs(key: string, issuer: Issuer, secret: Secret, nowMs: number, signal: AbortSignal): Promise<number> {
    const id = renewalId(secret)
    const known = this.#known.getOrInsert(key, { renewMs: Infinity, askMs: 0 })
    if (id !== undefined && nowMs >= known.askMs) {
      // The usual schedule applies while the CA gives no advice.
      const response = await Account.renewalInfo(issuer, id, signal).catch(() => undefined)
      known.askMs = nowMs + Math.min(Math.max(response?.retryAfterMs || defaultIntervalMs, hourMs), 24 * hourMs)
      const { start = '', end = '' } =
        parsed<{ suggestedWindow: Record<string, string> }>(response?.text ?? '').suggestedWindow ?? {}
      const widthMs = Date.parse(end) - Date.parse(start)
      // The hash spreads renewals over the window, and every leader picks the same time.
      if (widthMs > 0)
        Object.assign(known, { id, renewMs: Date.parse(start) + (widthMs * Bun.hash.crc32(id)) / 2 ** 32 })
    }
    return known.id === id ? known.renewMs : Infinity
  }

  /** Delays the first request, so that a CA which always advises renewal does not cause a loop of orders. */
  issued(key: string, nowMs: number): void {
    this.#known.set(key, { renewMs: Infinity, askMs: nowMs + defaultIntervalMs })
  }

  forget(key: string): void {
    this.#known.delete(key)
  }
}
