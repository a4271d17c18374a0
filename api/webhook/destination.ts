import { WebhookCallError, type WebhookClientConfig } from '../resource/call-webhook.ts'

export interface ByteDuplex {
  readable: ReadableStream<Uint8Array>
  writable: WritableStream<Uint8Array>
}

/** A connection to one of the service's ready endpoints. */
export type ServiceDialer = (namespace: string, name: string, port: number) => Promise<ByteDuplex>

export interface Destination {
  /** The same for calls that may use each other's connections. */
  key: string
  /** As refusals name it. */
  url: string
  /** For the Host header. */
  authority: string
  path: string
  host: string
  port: number
  /** The name that its certificate has to have. */
  serverName: string
  authorities: string | undefined
  /** Undefined: dialled by host and port. */
  dial: (() => Promise<ByteDuplex>) | undefined
}

/** Throws WebhookCallError for one that says neither, as older releases stored them. */
export function destinationOf({ url, service, caBundle }: WebhookClientConfig, dial: ServiceDialer): Destination {
  const pem = caBundle ? Buffer.from(caBundle, 'base64').toString() : ''
  const authorities = pem.trim() === '' ? undefined : pem
  if (service) {
    const { namespace, name, port = 443, path = '' } = service
    const host = `${name}.${namespace}.svc`
    const at = path.startsWith('/') ? path : `/${path}`
    return {
      key: `service ${host}:${port} ${authorities ?? ''}`,
      authority: `${host}:${port}`,
      path: at,
      url: `https://${host}:${port}${at}`,
      host,
      port,
      serverName: host,
      authorities,
      dial: () => dial(namespace, name, port),
    }
  }
  const parsed = url && URL.canParse(url) ? new URL(url) : undefined
  if (parsed?.protocol !== 'https:') {
    throw new WebhookCallError('webhook configuration must have either service or URL')
  }
  const host = parsed.hostname.replace(/^\[|\]$/g, '')
  const port = Number(parsed.port || 443)
  return {
    key: `url ${parsed.host} ${authorities ?? ''}`,
    authority: parsed.host,
    path: parsed.pathname,
    url: `https://${parsed.host}${parsed.pathname}`,
    host,
    port,
    serverName: host,
    authorities,
    dial: undefined,
  }
}
