import { durationMs } from '../../framework/duration.ts'

/** Each receiver is a Secret of this type, in a namespace that only administrators write. */
export const receiverSecrets = { namespace: 'kube-system', type: 'skein.local/notify', prefix: 'skein-notify-' }

const keysOf = {
  webhook: ['webhook', 'token', 'ca.crt', 'after'],
  mail: ['mail', 'smtp', 'from', 'user', 'password', 'ca.crt', 'after'],
}

export interface Webhook {
  kind: 'webhook'
  /** Secret: chat services put the key into it. */
  url: URL
  token?: string
  caPem?: string
}

export interface Mail {
  kind: 'mail'
  to: string[]
  from: string
  /** `smtp:` or `smtps:`. */
  server: URL
  login?: { user: string; pass: string }
  caPem?: string
}

export interface Receiver {
  name: string
  /** How long something has to be wrong, or right again, before it is told. */
  afterMs: number
  way: Webhook | Mail
}

type Settings = Readonly<Record<string, string | undefined>>

/** From the keys of its Secret. Throws with what is expected, never with a value that may be secret. Pure. */
export function parseReceiver(name: string, written: Readonly<Record<string, string>>): Receiver {
  const settings: Settings = Object.fromEntries(Object.entries(written).map(([key, value]) => [key, value.trim()]))
  if ('webhook' in settings === 'mail' in settings) throw new Error('expected either webhook or mail')
  const kind = 'mail' in settings ? 'mail' : 'webhook'
  for (const [key, value] of Object.entries(settings)) {
    if (!keysOf[kind].includes(key))
      throw new Error(`${key} does not go with ${kind}: expected ${keysOf[kind].join(', ')}`)
    if (value === '') throw new Error(`${key} is empty: give it, or leave it out`)
  }
  const afterMs = durationMs(settings.after ?? '1m') ?? 0
  if (afterMs < 5000 || afterMs > 24 * 3600_000) throw new Error('after: expected from 5s to 1d, such as 5m')
  const caPem = settings['ca.crt']
  if (caPem?.includes('-----BEGIN CERTIFICATE-----') === false) throw new Error('ca.crt: expected certificates as PEM')
  return { name, afterMs, way: { ...(kind === 'mail' ? mailOf(settings) : webhookOf(settings)), caPem } }
}

function webhookOf({ webhook = '', token }: Settings): Webhook {
  const url = URL.parse(webhook)
  if (url === null || !['http:', 'https:'].includes(url.protocol))
    throw new Error('webhook: expected a URL that begins with https:// or http://')
  if (token !== undefined && !/^[!-~]+$/.test(token)) throw new Error('token: expected one word')
  return { kind: 'webhook', url, token }
}

function mailOf({ mail = '', smtp = '', from, user, password }: Settings): Mail {
  const to = mail.split(/[\s,;]/).filter(Boolean)
  const sender = from ?? (user?.includes('@') ? user : (to[0] ?? ''))
  if (to.length === 0 || ![...to, sender].every((address) => /^[^\s@<>"]+@[^\s@<>"]+$/.test(address))) {
    throw new Error('mail and from: expected addresses such as ann@example.org')
  }
  const server = URL.parse(smtp.includes('://') ? smtp : `smtp://${smtp}`)
  if (
    !server?.hostname ||
    !['smtp:', 'smtps:'].includes(server.protocol) ||
    server.username ||
    server.password ||
    server.search
  ) {
    throw new Error('smtp: expected HOST[:PORT] or smtps://HOST[:PORT], with user and password given apart')
  }
  if (!user !== !password) throw new Error('user and password go together')
  return { kind: 'mail', to, from: sender, server, login: user && password ? { user, pass: password } : undefined }
}

/** Where it goes, without what is secret. */
export function targetOf({ way }: Receiver): string {
  return way.kind === 'webhook' ? `webhook at ${way.url.host}` : `mail to ${way.to.join(', ')} by ${way.server.host}`
}
