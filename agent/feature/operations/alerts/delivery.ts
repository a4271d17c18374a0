import type { Socket } from 'node:net'
import { hostname } from 'node:os'
import { unescape as percentDecoded } from 'node:querystring'
import { domainToASCII } from 'node:url'
import { within } from '../../../../mesh/clock/deadline.ts'
import { printable } from '../../../../mesh/logger/printable.ts'
import { connectTo } from '../../../../mesh/outbound/connect.ts'
import { unreachable } from '../../../../mesh/outbound/failure.ts'
import { hostCas } from '../../../../mesh/outbound/host-cas.ts'
import { hostOf, hostProxy, portOf } from '../../../../mesh/outbound/proxy.ts'
import { type OutboundResponse, request } from '../../../../mesh/outbound/request.ts'
import { filledTemplate, pagerDutyEvent } from './model/alert-event.ts'
import { mailText, type Notification } from './notification.ts'
import { hasImplicitTls, isVerified, type Mail, type Receiver, type Webhook } from './receiver.ts'
import { type WebhookRequest, webhookRequest } from './webhook-formats.ts'

/** Without a problem, the message has arrived. */
export interface Outcome {
  /** Holds no secret. */
  problem?: string
  /** The receiver was reached, and said no. */
  isRefused?: boolean
  /** Addresses that the mail server did not take, while it took others. */
  rejected?: string[]
}

const connectMs = 15_000
/** No delivery takes longer. */
export const deliveryMs = 60_000

/** Sends from this node. Never rejects. */
export function deliver({ way }: Receiver, message: Notification): Promise<Outcome> {
  return way.kind === 'mail' ? mail(way, message) : callWebhook(way, message)
}

/** Why this node cannot connect to the receiver. It sends nothing. */
export async function connectionProblem({ way }: Pick<Receiver, 'way'>): Promise<string | undefined> {
  // A proxy may refuse a tunnel and still pass a request on.
  if (way.kind !== 'mail' && hostProxy(way.url)) return undefined
  const [host, port] = way.kind === 'mail' ? [hostOf(way.server), mailPort(way)] : [hostOf(way.url), portOf(way.url)]
  return connectTo(host, port, AbortSignal.timeout(connectMs)).then(
    (socket) => void socket.destroy(),
    (error: Error) => error.message,
  )
}

function mailPort({ server, login }: Pick<Mail, 'server' | 'login'>): number {
  return Number(server.port) || (server.protocol === 'smtps:' ? 465 : login ? 587 : 25)
}

function requestOf({ format, url, routingKey, template }: Webhook, message: Notification): WebhookRequest {
  if (routingKey) return { body: pagerDutyEvent(routingKey, message) }
  return template ? { body: filledTemplate(template, message) } : webhookRequest(format, url, message)
}

async function callWebhook(webhook: Webhook, message: Notification): Promise<Outcome> {
  const { kind, url, token, routingKey, template, caPem } = webhook
  const { body, query = {}, dropped = [] } = requestOf(webhook, message)
  const target = new URL(url.origin + url.pathname + url.search)
  for (const [key, value] of Object.entries(query)) if (!url.searchParams.has(key)) target.searchParams.set(key, value)
  for (const key of dropped) target.searchParams.delete(key)
  const type = typeof body === 'string' && !template ? 'text/plain; charset=utf-8' : 'application/json'
  const content = typeof body === 'string' ? body : JSON.stringify(body)
  try {
    const login =
      (url.username || url.password) &&
      `Basic ${Buffer.from(percentDecoded(`${url.username}:${url.password}`)).toString('base64')}`
    const authorization = token ? `Bearer ${token}` : login
    using response = await request(target, {
      ...(kind === 'webhook' && { method: 'POST', body: content }),
      headers: {
        ...(kind === 'webhook' && { 'content-type': type }),
        'user-agent': 'skein',
        ...(authorization && { authorization }),
      },
      keepalive: false,
      timeoutMs: connectMs,
      maxBytes: 1 << 20,
      tls: { ca: caPem },
    })
    if (response.ok && kind === 'heartbeat') {
      // Healthchecks.io responds with status 200 to a mistyped or deleted UUID.
      const isUnknown = (await reasonOf(response, '')) === 'OK (not found)'
      return isUnknown ? { problem: `${url.host} has no check with this URL`, isRefused: true } : {}
    }
    if (response.ok) return {}
    const reason = await reasonOf(
      response,
      [url.pathname, url.search, url.username, url.password, authorization, routingKey, template].join(' '),
    )
    return {
      problem: `${url.host} responded with status ${response.status}${reason && `: ${reason}`}`,
      isRefused: true,
    }
  } catch (error) {
    return { problem: unreachable(url.host, error).message }
  }
}

/** The start of a response, unless it is a web page. Servers often repeat the request, so every word of `secrets` is removed. */
async function reasonOf({ body, headers }: OutboundResponse, secrets: string): Promise<string> {
  const reader = body[Symbol.asyncIterator]()
  // The status is reported even if the body breaks off.
  const first = await reader.next().catch(() => undefined)
  if (!first?.value || (headers.get('content-type')?.includes('html') && Buffer.from(first.value).includes('<')))
    return ''
  const word = /[\p{L}\p{N}]+/gu
  const hidden = `${secrets} ${percentDecoded(secrets)}`.match(word) ?? []
  const isSecret = (text: string) =>
    hidden.some((one: string) => one === text || (one.length > 7 && text.includes(one)))
  const text = Buffer.from(first.value)
    .toString('utf8', 0, 4096)
    .replace(word, (one) => (isSecret(one) ? '*' : one))
  return printable(text).replace(/\s+/g, ' ').trim().slice(0, 200)
}

/** The name for EHLO. Some relays refuse nodemailer's default for a host without a domain, which is `[127.0.0.1]`. */
export function greetingName(host: string, from: string): string {
  const name = host.includes('.') && !host.startsWith('localhost') ? host : from.split('@')[1]!
  return domainToASCII(name) || host
}

async function transportOf(way: Mail) {
  const { from, server, login, caPem } = way
  const { createTransport } = await import('nodemailer')
  const isStrict = isVerified(way)
  const [host, port] = [hostOf(server), mailPort({ server, login })]
  return createTransport({
    host,
    port,
    getSocket: (_options: unknown, done: (error: Error | null, opened?: { connection: Socket }) => void) =>
      void connectTo(host, port, AbortSignal.timeout(connectMs)).then((connection) => done(null, { connection }), done),
    secure: hasImplicitTls(way),
    name: greetingName(hostname(), from),
    auth: login,
    requireTLS: isStrict,
    tls: { ca: caPem ?? hostCas(), rejectUnauthorized: isStrict },
    connectionTimeout: 2 * connectMs,
    greetingTimeout: connectMs,
    socketTimeout: 2 * connectMs,
  })
}

/** Why a mail server that responds cannot be verified. It sends no mail. */
export async function tlsProblem(way: Mail): Promise<string | undefined> {
  const transport = await transportOf({ ...way, tls: 'required' })
  try {
    if (await connectionProblem({ way })) return undefined
    await within(connectMs, transport.verify(), () => new Error('the server responds too slowly'))
    return undefined
  } catch (error) {
    return printable((error as Error).message.split('\n')[0]!)
  } finally {
    transport.close()
  }
}

async function mail(way: Mail, message: Notification): Promise<Outcome> {
  const { to, from, server } = way
  const transport = await transportOf(way)
  try {
    const sent = transport.sendMail({
      from,
      to,
      subject: message.title,
      text: mailText(message),
      headers: { 'Auto-Submitted': 'auto-generated' },
    })
    const { rejected = [] } = await within(deliveryMs, sent, () => new Error('the server responds too slowly'))
    return { rejected: rejected.map(String) }
  } catch (error) {
    const { message, responseCode } = error as Error & { responseCode?: number }
    return { problem: `${server.host}: ${message.split('\n')[0]}`, isRefused: responseCode !== undefined }
  } finally {
    transport.close()
  }
}
