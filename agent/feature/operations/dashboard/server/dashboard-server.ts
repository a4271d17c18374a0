import { Elysia } from 'elysia'
import { ApiError } from '../../../../../api/object/api-error.ts'
import { badRequest, statusOf } from '../../../../../api/object/status.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { SingleSignOn } from '../../../access/oidc/index.ts'
import { assetRoutes } from './asset-routes.ts'
import { isCrossSite } from './forward-gate.ts'
import { type ForwardSources, Forwards } from './forwards.ts'
import { providerRoutes } from './provider-routes.ts'
import { apiPrefix, proxyRequest, type SessionSources, sessionRoutes, socketLimits } from './session-routes.ts'

export interface DashboardServerOptions extends ForwardSources, Omit<SessionSources, 'forwards' | 'addressOf'> {
  port: number
  files: Record<string, Blob>
  singleSignOn?: SingleSignOn
  log: Logger
}

export interface DashboardServer {
  port: number
  stop(): Promise<void>
}

/** Set on every response. Only the dashboard's HTML document has a policy that allows scripts. */
const guardHeaders = {
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'; sandbox",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'same-origin',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'origin-agent-cluster': '?1',
  'cache-control': 'no-store',
}

/** Slightly above the API's limit, so that the API reports that error. */
const maxRequestBytes = 4 * 1024 * 1024
/** For the dashboard's own routes, which read a body before they know who sends it. */
const maxOwnBodyBytes = 64 * 1024

function isTooLarge({ headers }: Request, pathname: string): boolean {
  if (pathname.startsWith(`${apiPrefix}/`)) return false
  return headers.has('transfer-encoding') || Number(headers.get('content-length')) > maxOwnBodyBytes
}

/** Serves the page on one address. Throws when nothing can listen there. */
export function startDashboardServer(options: DashboardServerOptions): DashboardServer {
  const { gateway, host, port, tls, log } = options
  const forwards = new Forwards(options)
  const addressOf = (request: Request): string => app.server?.requestIP(request)?.address ?? ''
  /** For probes and scrapers, which have a bearer token or nothing. */
  const askApi = ({ request }: { request: Request }) => {
    const token = /^Bearer (\S+)$/i.exec(request.headers.get('authorization') ?? '')?.[1]
    return proxyRequest(gateway, { token, address: addressOf(request) }, request)
  }
  const app = new Elysia({ websocket: socketLimits, normalize: false })
    .onRequest(({ request, set }) => {
      Object.assign(set.headers, guardHeaders)
      const { pathname } = new URL(request.url)
      if (isTooLarge(request, pathname)) {
        const message = `the request must have a Content-Length of at most ${maxOwnBodyBytes} bytes`
        return refusal(new ApiError(413, 'RequestEntityTooLarge', message))
      }
      // Other sites may link to the dashboard, because opening it changes nothing.
      const isLinked = request.method === 'GET' && pathname === '/'
      if (isLinked || !isCrossSite(request.headers)) return undefined
      return refusal(new ApiError(403, 'Forbidden', 'cross-site requests are not allowed'))
    })
    .onError(({ error, code }) => {
      if (error instanceof ApiError) return refusal(error)
      if (code === 'NOT_FOUND') return refusal(new ApiError(404, 'NotFound', 'the dashboard has no such path'))
      // Elysia's own message would repeat the request, which may contain a secret.
      if (code === 'VALIDATION' || code === 'PARSE')
        return refusal(badRequest('the request is not a valid dashboard request'))
      log.error('a dashboard request failed', { error: String(error) })
      return refusal(new ApiError(500, 'InternalError', "the request failed: see the node's log"))
    })
    .use(assetRoutes(options.files))
    .get('/healthz', askApi)
    .get('/livez', askApi)
    .get('/readyz', askApi)
    .get('/metrics', askApi)
    .use(providerRoutes({ ...options, addressOf }))
    .use(sessionRoutes({ ...options, forwards, addressOf }))
    .listen({
      hostname: host,
      port,
      tls,
      reusePort: false,
      development: false,
      idleTimeout: 120,
      maxRequestBodySize: maxRequestBytes,
    })
  return {
    port: app.server!.port!,
    async stop() {
      forwards.stop()
      await app.stop(true)
    },
  }
}

function refusal(error: ApiError): Response {
  return Response.json(statusOf(error), { status: error.code })
}
