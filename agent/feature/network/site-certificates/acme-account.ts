import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto'
import { calculateJwkThumbprint, FlattenedSign, type JWK } from 'jose'
import type { Issuer } from './settings.ts'

interface Directory {
  newNonce: string
  newAccount: string
  newOrder: string
  renewalInfo?: string
  meta?: { termsOfService?: string; externalAccountRequired?: boolean }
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

const timeoutMs = 30_000
const maxAnswerBytes = 1024 * 1024
/** A server may refuse any nonce, and gives another with the refusal. */
const maxBadNonces = 20
/** The TLS error codes for a certificate that no trusted CA has signed. */
const unknownCaCodes = /SELF_SIGNED_CERT|^UNABLE_TO_(GET_ISSUER_CERT|VERIFY_LEAF_SIGNATURE)/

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

  async #fetch(url: string, request: { method?: string; body?: string }): Promise<AcmeResponse> {
    const { protocol, host } = URL.parse(url) ?? {}
    if (protocol !== 'https:') throw new Error(`${url}: expected an address that begins with https://`)
    const { caPem } = this.#issuer
    const response = await fetch(url, {
      ...request,
      headers: { 'user-agent': 'skein', ...(request.body && { 'content-type': 'application/jose+json' }) },
      redirect: 'manual',
      signal: AbortSignal.any([this.#signal, AbortSignal.timeout(timeoutMs)]),
      ...(caPem !== undefined && { tls: { ca: caPem } }),
    }).catch(({ code, name }) => {
      const reason = typeof code === 'string' ? code : name
      if (unknownCaCodes.test(reason))
        throw new Error(`the certificate of ${host} is not trusted (${reason}): add the issuer with --ca-file`)
      throw new Error(`${host} is unreachable (${reason})`)
    })
    const { headers, ok, status } = response
    this.#nonce = headers.get('replay-nonce') ?? undefined
    const text = await boundedText(response)
    const after = headers.get('retry-after') ?? '0'
    const retryAfterMs = /^\d+$/.test(after) ? Number(after) * 1000 : Date.parse(after) - Date.now() || 0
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

async function boundedText({ body }: Response): Promise<string> {
  let bytes = Buffer.alloc(0)
  for await (const chunk of body ?? []) {
    bytes = Buffer.concat([bytes, chunk])
    if (bytes.byteLength > maxAnswerBytes) throw new Error('the response is too large for an ACME server')
  }
  return bytes.toString()
}
