import { createPrivateKey, X509Certificate } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Account, AcmeError, parsed } from './acme-account.ts'
import { challengeName, type DnsSettings } from './dns/provider.ts'
import { withRecords } from './dns/records.ts'
import type { Issued } from './secret.ts'
import type { SiteKey } from './site-key.ts'

/** Serves these HTTP-01 responses, by token, while `work` runs. */
export type Publish = (answers: Record<string, string>, work: () => Promise<void>) => Promise<void>

interface Order {
  status: string
  authorizations: string[]
  finalize: string
  certificate: string
  error: { detail?: string }
}

interface Authorization {
  status: string
  identifier: { value: string }
  challenges: { type: string; url: string; token: string; status: string; error?: { detail?: string } }[]
}

const patienceMs = 3 * 60_000

/** All that is needed to continue an order. */
export interface PendingOrder {
  url: string
  names: readonly string[]
  /** Secret. */
  keyPem: string
  /** base64url. */
  csr: string
}

interface OrderContext {
  account: Account
  /** Without it, HTTP-01 is used. */
  dns?: DnsSettings
  publish: Publish
  signal: AbortSignal
}

interface OpenChallenge {
  authorization: string
  domain: string
  url: string
  status: string
  token: string
  answer: string
}

/** The order cannot be continued, so the next attempt needs a new one. */
export class OrderFailed extends Error {}

/** RFC 8555, section 7.4. */
export async function placeOrder(account: Account, key: SiteKey, replaces?: string): Promise<PendingOrder> {
  const identifiers = key.names.map((value) => ({ type: 'dns', value }))
  try {
    const { location } = await account.post(account.newOrderUrl, {
      identifiers,
      profile: account.profile,
      ...(account.hasRenewalInfo && { replaces }),
    })
    if (!location) throw new Error('the ACME server did not send the URL of the order')
    return { url: location, names: key.names, keyPem: key.pem, csr: (await key.request()).toString('base64url') }
  } catch (error) {
    // The certificate may be already replaced, or belong to another account. Servers report that in different ways.
    if (
      replaces &&
      account.hasRenewalInfo &&
      error instanceof AcmeError &&
      error.retryAfterMs === 0 &&
      error.status !== 429
    )
      return placeOrder(account, key)
    throw error
  }
}

/** Continues an order from any state. Throws with the server's reason. */
export async function completeOrder({ url, names, keyPem, csr }: PendingOrder, context: OrderContext): Promise<Issued> {
  const { account, signal } = context
  const placed = parsed<Order>((await account.post(url)).text)
  if (placed.status === 'pending') await prove(placed.authorizations ?? [], context)
  const { status, finalize = '' } = await settled<Order>(account, url, signal)
  if (status === 'ready') await account.post(finalize, { csr })
  const order = await settled<Order>(account, url, signal, ['ready', 'processing'])
  if (order.certificate === undefined)
    throw new OrderFailed(`the order is ${order.status}: ${order.error?.detail ?? 'no reason was given'}`)
  const { text: chain } = await account.post(order.certificate)
  const certificate = new X509Certificate(chain)
  const certified = certificate.subjectAltName?.split(', ') ?? []
  if (
    !certificate.checkPrivateKey(createPrivateKey(keyPem)) ||
    !names.every((name) => certified.includes(`DNS:${name}`))
  )
    throw new OrderFailed('the server has sent a certificate for another key or other names')
  return { chain, key: keyPem }
}

async function prove(authorizations: readonly string[], context: OrderContext): Promise<void> {
  const { account, dns, publish, signal } = context
  const wanted = dns ? 'dns-01' : 'http-01'
  const open: OpenChallenge[] = []
  for (const authorization of authorizations) {
    const { status, challenges = [], identifier } = parsed<Authorization>((await account.post(authorization)).text)
    // Servers reuse an account's valid authorizations for some days.
    if (status === 'valid') continue
    const domain = identifier?.value ?? ''
    const challenge = challenges.find(({ type, token }) => type === wanted && /^[\w-]{1,200}$/.test(token))
    if (challenge === undefined) throw new OrderFailed(`the server offers no ${wanted.toUpperCase()} for ${domain}`)
    open.push({ ...challenge, authorization, domain, answer: await account.keyAuthorization(challenge.token) })
  }
  if (open.length === 0) return
  if (!dns)
    return publish(Object.fromEntries(open.map(({ token, answer }) => [token, answer])), () => validate(open, context))
  // A name and its wildcard share one record.
  for (const [domain, group] of Map.groupBy(open, (one) => one.domain)) {
    const values = group.map(({ answer }) => Bun.SHA256.hash(answer, 'base64url'))
    await withRecords(dns, domain, values, signal, () => validate(group, context))
  }
}

async function validate(open: readonly OpenChallenge[], { account, dns, signal }: OrderContext): Promise<void> {
  for (const { url, status } of open) if (status === 'pending') await account.post(url, {})
  for (const { authorization, domain } of open) {
    const { status, challenges = [] } = await settled<Authorization>(account, authorization, signal)
    if (status === 'valid') continue
    const why = challenges.find(({ error }) => error)?.error?.detail ?? status
    throw new OrderFailed(
      dns
        ? `the CA could not verify the TXT record ${challengeName(domain)}: ${why}`
        : `${domain} must lead to port 80 of a node, but the CA could not reach it: ${why}`,
    )
  }
}

/** Polls an order or an authorization until it has a final status. */
async function settled<T extends { status: string }>(
  account: Account,
  url: string,
  signal: AbortSignal,
  waiting = ['pending', 'processing'],
): Promise<Partial<T>> {
  for (const endMs = performance.now() + patienceMs; performance.now() < endMs;) {
    const { text, retryAfterMs } = await account.post(url)
    const read = parsed<T>(text)
    if (!waiting.includes(read.status ?? '')) return read
    await sleep(Math.min(Math.max(retryAfterMs, 1000), 30_000), undefined, { signal })
  }
  throw new Error(`the ACME server did not finish within ${patienceMs / 60_000} minutes`)
}
