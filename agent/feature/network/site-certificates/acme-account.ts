import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto'
import { text as readText } from 'node:stream/consumers'
import { calculateJwkThumbprint, FlattenedSign, type JWK } from 'jose'
import { request } from '../../../../mesh/outbound/request.ts'
import { retryAfterMsOf } from '../../../../mesh/outbound/retry-after.ts'
import type { Issuer } from './settings.ts'

interface Directory {
  newNonce: string
  newAccount: string
  newOrder: string
  renewalInfo?: string
  meta?: { termsOfService?: string; externalAccountRequired?: boolean; profiles?: Record<string, string> }
}

export interface Registration {
  email?: string
  agreesToTerms: boolean
  /** The external account binding that commercial CAs issue. The key is base64url. */
  binding?: { id: string; key: string }
}

export interface AcmeResponse {
  text: string
  location: string
  /** The delay that the server requests before the next request, or 0. */
  retryAfterMs: number
}

/** An error response of the ACME server. */
export class AcmeError extends Error {
  override readonly name = 'AcmeRefusal'
  constructor(
    message: string,
    /** Such as `badNonce` or `rateLimited`. */
    readonly kind: string,
    readonly retryAfterMs: number,
    readonly status: number,
  ) {
    super(message)
  }

  /** Repeating the request will not help. */
  get isPermanent(): boolean {
    return this.status < 500 && ![408, 429].includes(this.status) && this.kind !== 'badNonce'
  }
}

const limits = { timeoutMs: 30_000, maxBytes: 1024 * 1024 }
/** A server may refuse any nonce, and gives another with the refusal. */
const maxBadNonces = 20

/** Signed requests to an ACME server (RFC 8555, sections 6 and 7.3), one at a time. */
export class Account {
  readonly #issuer: Issuer
  readonly #signal: AbortSignal
  readonly #key: KeyObject
  readonly #jwk: JWK
  #directory!: Directory
  #url: string | undefined
  #nonce: string | undefined

  private constructor(issuer: Issuer, signal: AbortSignal) {
    this.#issuer = issuer
    this.#signal = signal
    this.#key = createPrivateKey(issuer.accountKey)
    this.#jwk = createPublicKey(this.#key).export({ format: 'jwk' }) as JWK
  }

  /** Finds the account of the issuer's key, or creates it if a registration is given. */
  static async open(issuer: Issuer, signal: AbortSignal, registration?: Registration): Promise<Account> {
    const account = new Account(issuer, signal)
    const directory = parsed<Directory>((await account.#fetch(issuer.server, {})).text)
    if (typeof directory.newAccount !== 'string')
      throw new Error(`${issuer.server} is not an ACME directory: check the URL`)
    account.#directory = directory as Directory
    const offered = Object.keys(directory.meta?.profiles ?? {})
    // A server without profiles would ignore the field.
    if (issuer.profile && !offered.includes(issuer.profile))
      throw new Error(
        `the ACME server has no profile ${issuer.profile}: ${offered.length > 0 ? `choose one of ${offered.join(', ')}` : 'it offers none, so leave the profile out'}`,
      )
    const asked = registration ? await account.#application(registration) : { onlyReturnExisting: true }
    account.#url = (await account.post(directory.newAccount, asked)).location
    return account
  }

  /** Undefined if the server does not support RFC 9773. The request needs no signature. */
  static async renewalInfo(issuer: Issuer, id: string, signal: AbortSignal): Promise<AcmeResponse | undefined> {
    const account = new Account(issuer, signal)
    const { renewalInfo } = parsed<Directory>((await account.#fetch(issuer.server, {})).text)
    return renewalInfo ? account.#fetch(`${renewalInfo.replace(/\/$/, '')}/${id}`, {}) : undefined
  }

  get hasRenewalInfo(): boolean {
    return this.#directory.renewalInfo !== undefined
  }

  get profile(): string | undefined {
    return this.#issuer.profile || undefined
  }

  get newOrderUrl(): string {
    return this.#directory.newOrder
  }

  /** The key authorization, which proves that whoever serves the token holds this account. */
  async keyAuthorization(token: string): Promise<string> {
    return `${token}.${await calculateJwkThumbprint(this.#jwk)}`
  }

  /** Without a payload it only reads. */
  async post(url: string, payload?: object): Promise<AcmeResponse> {
    for (let badNonces = 0; ; badNonces++) {
      if (this.#nonce === undefined) await this.#fetch(this.#directory.newNonce, { method: 'HEAD' })
      const header = { alg: 'ES256', nonce: this.#nonce, url, ...(this.#url ? { kid: this.#url } : { jwk: this.#jwk }) }
      const signed = await new FlattenedSign(Buffer.from(payload ? JSON.stringify(payload) : ''))
        .setProtectedHeader(header)
        .sign(this.#key)
      try {
        return await this.#fetch(url, { method: 'POST', body: JSON.stringify(signed) })
      } catch (error) {
        if (!(error instanceof AcmeError && error.kind === 'badNonce') || badNonces === maxBadNonces) throw error
      }
    }
  }

  async #application({ email, agreesToTerms, binding }: Registration): Promise<object> {
    const { meta = {}, newAccount: url } = this.#directory
    if (meta.termsOfService && !agreesToTerms)
      throw new Error(`read the terms at ${meta.termsOfService}, then add --agree-terms`)
    if (meta.externalAccountRequired && !binding)
      throw new Error('this server requires external account binding: give --eab-id and --eab-key-file')
    const bind = ({ id, key }: { id: string; key: string }) =>
      new FlattenedSign(Buffer.from(JSON.stringify(this.#jwk)))
        .setProtectedHeader({ alg: 'HS256', kid: id, url })
        .sign(Buffer.from(key, 'base64url'))
    return {
      termsOfServiceAgreed: agreesToTerms,
      contact: email ? [`mailto:${email}`] : undefined,
      externalAccountBinding: binding && (await bind(binding)),
    }
  }

  async #fetch(url: string, init: { method?: string; body?: string }): Promise<AcmeResponse> {
    const { protocol, host } = URL.parse(url) ?? {}
    if (protocol !== 'https:') throw new Error(`${url}: expected an address that begins with https://`)
    const { headers, ok, status, body } = await request(url, {
      ...init,
      ...limits,
      headers: { 'user-agent': 'skein', ...(init.body && { 'content-type': 'application/jose+json' }) },
      signal: this.#signal,
      tls: { ca: this.#issuer.caPem },
    }).catch((error) => {
      throw error.code === 'untrusted' ? new Error(`${error.message}, or add the issuer with --ca-file`) : error
    })
    this.#nonce = headers.get('replay-nonce') ?? undefined
    const text = await readText(body)
    const retryAfterMs = retryAfterMsOf(headers)
    if (ok) return { text, location: headers.get('location') ?? '', retryAfterMs }
    const { type = '', detail = `status ${status}` } = parsed<{ type: string; detail: string }>(text)
    throw new AcmeError(`${host} says: ${detail}`, type.split(':').at(-1)!, retryAfterMs, status)
  }
}

/** Returns an empty object for text that is not JSON, such as a proxy's error page. */
export function parsed<T>(text: string): Partial<T> {
  try {
    return JSON.parse(text) ?? {}
  } catch {
    return {}
  }
}
