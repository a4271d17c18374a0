/** Requests to a provider. */
import { buffer } from 'node:stream/consumers'
import type { JWK } from 'jose'
import type { AuthorizationServer } from 'oauth4webapi'
import { shortened } from '../../../../api/object/short-text.ts'
import { request } from '../../../../mesh/outbound/request.ts'
import type { IssuerSource } from './config/configuration.ts'

const limits = { timeoutMs: 5000, maxBytes: 512 * 1024, keepalive: false }

/** `fetch` over HTTPS only, with the issuer's CAs and with limits on time and size. Only a GET follows redirects. */
export async function providerFetch(source: IssuerSource, url: string, init: RequestInit = {}): Promise<Response> {
  if (URL.parse(url)?.protocol !== 'https:') throw new Error('expected an https:// URL')
  const tls = { ca: source.certificateAuthority }
  const { status, headers, body } = await request(url, { ...init, ...limits, tls, maxRedirects: init.method ? 0 : 3 })
  return new Response(await buffer(body), { status, headers })
}

async function fetchJson(source: IssuerSource, url: string): Promise<Record<string, unknown>> {
  try {
    const response = await providerFetch(source, url)
    if (response.status !== 200) throw new Error(`HTTP status ${response.status}`)
    return Object(await response.json())
  } catch (cause) {
    throw new Error(`${shortened(url, 200)}: ${(cause as Error).message}`, { cause })
  }
}

/** Fetches the provider's endpoints, and its signing keys in a stable order. */
export async function discover(source: IssuerSource): Promise<{ metadata: AuthorizationServer; keys: JWK[] }> {
  const metadata = await fetchJson(source, source.discoveryUrl)
  if (metadata.issuer !== source.url)
    throw new Error(
      `the provider calls itself ${JSON.stringify(shortened(String(metadata.issuer), 200))}: issuer.url must be exactly that`,
    )
  if (typeof metadata.jwks_uri !== 'string') throw new Error('the discovery document has no jwks_uri')
  const { keys } = await fetchJson(source, metadata.jwks_uri)
  if (!Array.isArray(keys)) throw new Error('the response from jwks_uri is not a key set')
  const signing = (keys as (JWK | null)[]).flatMap((key): JWK | [] => {
    const { kty, kid, alg, use = 'sig', n, e, crv, x, y } = key ?? {}
    return use === 'sig' && (kty === 'RSA' || kty === 'EC') ? { kty, kid, alg, n, e, crv, x, y } : []
  })
  return {
    metadata: metadata as AuthorizationServer,
    keys: signing.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)),
  }
}
