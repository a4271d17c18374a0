/** DNS providers with a JSON API. Tenants see these errors in events, so they never quote a response's text. */

import { json } from 'node:stream/consumers'
import { request as requestHttp } from '../../../../../mesh/outbound/request.ts'
import { plainName } from '../../../../network/address/host-name.ts'
import { type AddRecord, challengeName, type DnsSettings, enclosingZones, requestTimeoutMs } from './provider.ts'

const accountFields = ['username', 'password', 'subdomain', 'fulldomain'] as const
type AcmeDnsAccount = Record<(typeof accountFields)[number], string>

class Forbidden extends Error {}

const isToken = (value: unknown) => typeof value === 'string' && /^[!-~]+$/.test(value)

export function cloudflare({ server = 'https://api.cloudflare.com/client/v4', key }: DnsSettings): AddRecord {
  if (!isToken(key)) throw new Error('expected only a Cloudflare API token as the DNS key')
  const request = apiAt(server)
  const call = async <T>(method: string, path: string, body?: object) =>
    (await request<{ result: T }>(method, path, { authorization: `Bearer ${key}` }, body)).result
  return async (domain, value) => {
    const name = challengeName(domain)
    let refusal: Forbidden | undefined
    for (const candidate of enclosingZones(domain).slice(0, -1)) {
      const [zone] = await call<{ id: string }[]>('GET', `/zones?name=${candidate}`).catch((error) => {
        // A token that is limited to one zone can be refused for other names.
        if (!(error instanceof Forbidden)) throw error
        refusal = error
        return []
      })
      if (zone === undefined) continue
      const path = `/zones/${zone.id}/dns_records`
      // An interrupted order leaves its record, and Cloudflare refuses duplicates.
      const existing = await call<{ id: string; content: string }[]>('GET', `${path}?type=TXT&name=${name}`)
      const { id } =
        existing.find(({ content }) => content.includes(value)) ??
        (await call<{ id: string }>('POST', path, { type: 'TXT', name, content: `"${value}"`, ttl: 60 }))
      return { name, remove: () => call<void>('DELETE', `${path}/${id}`) }
    }
    throw (
      refusal ??
      new Error(`Cloudflare lists no zone for ${domain}: give the token the permissions Zone Read and DNS Edit`)
    )
  }
}

export function acmeDns({ server = '', key }: DnsSettings): AddRecord {
  const request = apiAt(server)
  const accounts = parseAccounts(key)
  return async (domain, txt) => {
    const account = enclosingZones(domain)
      .map((zone) => accounts.get(zone))
      .find(Boolean)
    if (account === undefined)
      throw new Error(`the issuer has no acme-dns account for ${domain}: add one to its DNS key`)
    const { username, password, subdomain, fulldomain } = account
    await request('POST', '/update', { 'x-api-user': username, 'x-api-key': password }, { subdomain, txt })
    // acme-dns keeps the last two values, and cannot delete them.
    return { name: fulldomain, remove: async () => {} }
  }
}

/** The errors name an account by its position, because a misplaced password could stand where a domain belongs. */
function parseAccounts(text: string): Map<string, AcmeDnsAccount> {
  const form = '{"DOMAIN": ACCOUNT}'
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch {
    // The parser's message could quote a password.
    throw new Error(
      'expected valid JSON as the acme-dns accounts: look for a trailing comma, a comment or a missing quote',
    )
  }
  const entries = Object.entries<AcmeDnsAccount>(
    typeof parsed === 'object' && !Array.isArray(parsed) ? { ...parsed } : {},
  )
  if (entries.length === 0) throw new Error(`expected a JSON object with at least one acme-dns account: ${form}`)
  if (entries.some(([name]) => name === 'fulldomain'))
    throw new Error(`expected the acme-dns account under the name of its domain: write ${form}`)
  for (const [index, [, account]] of entries.entries()) {
    const wrong = accountFields.filter((name) => !isToken(account?.[name]))
    if (wrong.length > 0)
      throw new Error(
        `expected ${wrong.join(', ')} as text without spaces in acme-dns account ${index + 1}: copy the whole response of /register`,
      )
  }
  return new Map([
    ...entries.map(([name, account]) => [plainName(name).replace(/^\*\./, ''), account] as const),
    ...entries,
  ])
}

function apiAt(server: string) {
  const { protocol, host } = URL.parse(server) ?? {}
  if (protocol !== 'https:' && protocol !== 'http:')
    throw new Error("expected the URL of the provider's API as the DNS server (--dns-server)")
  return async <T>(method: string, path: string, headers: Record<string, string>, body?: object): Promise<T> => {
    const response = await requestHttp(server.replace(/\/$/, '') + path, {
      method,
      headers: { ...headers, 'content-type': 'application/json', 'user-agent': 'skein' },
      body: body && JSON.stringify(body),
      timeoutMs: requestTimeoutMs,
      maxBytes: 1 << 20,
    })
    // A response that is not JSON is reported by its status.
    const answer = (await json(response.body).catch(() => undefined)) as
      | (T & { errors?: { code: number }[] })
      | undefined
    if (response.ok && answer) return answer
    const code = Number(answer?.errors?.[0]?.code)
    const Failure = response.status === 403 ? Forbidden : Error
    throw new Failure(
      `${host} responded with status ${response.status}${code ? ` (error ${code})` : ''}: check the issuer's DNS server and key`,
    )
  }
}
