import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import { createCa, issueCertificate } from '../../../mesh/identity/certificate.ts'
import type { WebhookClientConfig } from '../../resource/call-webhook.ts'
import type { ServiceDialer } from '../destination.ts'

interface AskedRequest {
  path: string
  /** With the query. */
  target: string
  host: string
  body: unknown
}

/** What it answers; a Response as it is, anything else as JSON. */
type Respond = (review: unknown, path: string) => unknown

export interface WebhookServer {
  /** What it was asked, since the last `reset`. */
  requests: AskedRequest[]
  /** Connections that were made through `dial`. */
  dialled: number
  answers(respond: Respond): void
  reset(): void
  /** Stands in for the cluster's network: each service is this server. */
  dial: ServiceDialer
  byService(path: string, name?: string): WebhookClientConfig
  byUrl(path: string): WebhookClientConfig
  /** Its own certificate, as a bundle of authorities. */
  ownBundle: string
  stop(): Promise<void>
}

const dayMs = 24 * 3600_000

/** A webhook as people write them: an HTTPS server with a certificate for `hook.default.svc` and 127.0.0.1. */
export async function startWebhookServer(): Promise<WebhookServer> {
  const nowMs = Date.now()
  const authority = await createCa('webhooks', nowMs, dayMs)
  const { certificatePem: cert, keyPem: key } = await issueCertificate(authority, {
    commonName: 'hook',
    uses: ['server'],
    nowMs,
    lifetimeMs: dayMs,
    dnsNames: ['hook.default.svc'],
    addresses: ['127.0.0.1'],
  })
  const none: Respond = () => new Response('nobody said what to answer', { status: 500 })
  let respond = none
  const server = Bun.serve({
    port: 0,
    hostname: '127.0.0.1',
    tls: { cert, key },
    idleTimeout: 0,
    development: false,
    async fetch(request) {
      const { pathname, search } = new URL(request.url)
      const body: unknown = await request.json()
      const host = request.headers.get('host') ?? ''
      self.requests.push({ path: pathname, target: pathname + search, host, body })
      const answer = await respond(body, pathname)
      return answer instanceof Response ? answer : Response.json(answer)
    },
  })
  const port = server.port!
  const caBundle = Buffer.from(authority.certificatePem).toString('base64')
  const self: WebhookServer = {
    requests: [],
    dialled: 0,
    answers(next) {
      respond = next
    },
    reset() {
      respond = none
      self.requests.length = 0
    },
    async dial() {
      self.dialled++
      return Duplex.toWeb(connect(port, '127.0.0.1')) as unknown as Awaited<ReturnType<ServiceDialer>>
    },
    byService: (path, name = 'hook') => ({ service: { namespace: 'default', name, path, port: 443 }, caBundle }),
    byUrl: (path) => ({ url: `https://127.0.0.1:${port}${path}`, caBundle }),
    ownBundle: Buffer.from(cert).toString('base64'),
    stop: () => server.stop(true),
  }
  return self
}
