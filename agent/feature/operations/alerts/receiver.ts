import { receiverSchema } from './settings.ts'
import { detectFormat, type WebhookFormat } from './webhook-formats.ts'

export interface Webhook {
  /** A heartbeat is a periodic GET request without alerts. */
  kind: 'webhook' | 'heartbeat'
  format: WebhookFormat
  /** Secret: chat services put the key into it. */
  url: URL
  token?: string
  /** Secret. It replaces the format with PagerDuty's. */
  routingKey?: string
  /** Secret. It replaces the format. */
  template?: string
  caPem?: string
}

export interface Mail {
  kind: 'mail'
  to: string[]
  from: string
  /** `smtp:` or `smtps:`. */
  server: URL
  login?: { user: string; pass: string }
  /** Undefined if nobody has chosen. */
  tls?: 'required' | 'optional'
  caPem?: string
}

export interface Receiver {
  name: string
  /** How long a change must last before it is sent. For a heartbeat, the interval. */
  afterMs: number
  way: Webhook | Mail
}

/** From the keys of its Secret. Throws an Error that says what is expected, and never contains a value. */
export function parseReceiver(name: string, data: Readonly<Record<string, string>>): Receiver {
  const {
    webhook,
    format,
    'routing-key': routingKey,
    template,
    heartbeat,
    every = 5 * 60_000,
    token,
    mail,
    smtp,
    from,
    user,
    password,
    tls,
    'ca.crt': caPem,
    after: afterMs,
  } = receiverSchema.read(data)
  if (heartbeat !== undefined)
    return { name, afterMs: every, way: { kind: 'heartbeat', format: 'json', url: heartbeat, token, caPem } }
  if (webhook !== undefined)
    return {
      name,
      afterMs,
      way: {
        kind: 'webhook',
        format: format ?? detectFormat(webhook),
        url: webhook,
        routingKey,
        template,
        token,
        caPem,
      },
    }
  // The schema requires `mail` and `smtp` without a webhook.
  const [to, server] = [mail!, smtp!]
  const sender = from ?? (user?.includes('@') ? user : to[0]!)
  const login = user && password ? { user, pass: password } : undefined
  return { name, afterMs, way: { kind: 'mail', to, from: sender, server, login, tls, caPem } }
}

export const hasImplicitTls = ({ server }: Mail): boolean => server.protocol === 'smtps:' || server.port === '465'

/** Whether the server must use TLS with a valid certificate. A password goes to no other server. */
export const isVerified = (mail: Mail): boolean =>
  hasImplicitTls(mail) || mail.login !== undefined || mail.caPem !== undefined || mail.tls === 'required'

/** Whether mail would cross the network to an unverified server, although nobody has asked for that. */
export const isExposed = (way: Receiver['way']): way is Mail =>
  way.kind === 'mail' && !way.tls && !isVerified(way) && !/^(localhost|127\.[\d.]+|\[::1\])$/.test(way.server.hostname)

/** Where it goes, without what is secret. */
export function targetOf({ way }: Receiver): string {
  return way.kind !== 'mail' ? `${way.kind} at ${way.url.host}` : `mail to ${way.to.join(', ')} via ${way.server.host}`
}
