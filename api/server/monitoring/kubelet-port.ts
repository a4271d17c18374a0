import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { unauthorized } from '../../auth/authenticator.ts'
import type { ClientCertificate } from '../../auth/certificate-user.ts'
import { ApiError } from '../../object/api-error.ts'
import type { UserInfo } from '../../object/user.ts'
import { toApiError } from '../../resource/store-error.ts'
import { kubeletEndpoints } from '../pod/pod-streams.ts'
import type { Deadlines } from '../request/deadlines.ts'
import { readRequest } from '../request/request-info.ts'
import type { ServerContext } from '../request/server-context.ts'
import { textResponse } from '../response/respond.ts'
import { Backends } from '../tls/backends.ts'
import { InputBackpressure } from '../tls/backpressure.ts'
import { type ServingCertificate, TlsTerminator } from '../tls/terminator.ts'
import { kubeletResponse, podListOf } from '../verb/node-proxy.ts'
import { type Check, healthMetricsResponse } from './health-metrics.ts'

export interface SharedWithApi extends ServerContext {
  clock: Clock
  log: Logger
  healthChecks: readonly Check[]
}

export interface KubeletPortOptions {
  host: string
  port: number
  nodeName: string
  serving: ServingCertificate
  clientAuthorities: string[]
  socketDirectory: string
  deadlines: Deadlines
}

/** One source address gets a quarter. A Prometheus keeps one for each page. */
const maxConnections = 1024
const maxIdleCallers = 16

/** Subresources of the node of which one must be allowed, by a path's first name. Upstream: pkg/kubelet/server/auth.go. */
const rightsByPath = new Map([
  ['metrics', ['metrics']],
  ['stats', ['stats']],
  ['pods', ['pods', 'proxy']],
  ['runningpods', ['pods', 'proxy']],
  ['healthz', ['healthz', 'proxy']],
])

/** What monitoring reads at a kubelet's own port. Nothing is changed or run here: exec and logs go through the API. */
export class KubeletPort {
  readonly #api: SharedWithApi
  readonly #nodeName: string
  readonly #backends: Backends
  readonly #terminator: TlsTerminator

  constructor(api: SharedWithApi, options: KubeletPortOptions) {
    this.#api = api
    this.#nodeName = options.nodeName
    this.#backends = new Backends(options.socketDirectory, maxIdleCallers, (unix, certificate, via) => {
      const fetch = (request: Request) => this.#answer(request, certificate).catch(refusal)
      const server = { unix, http2: via === 'http2', idleTimeout: 255, development: false, maxRequestBodySize: 1024 }
      // bun-types has no combination of unix and http2.
      return Bun.serve({ ...server, fetch } as unknown as Parameters<typeof Bun.serve>[0])
    })
    this.#terminator = new TlsTerminator({
      ...options,
      maxConnections,
      log: api.log,
      revocations: api.authenticator.revocations,
      holds: new InputBackpressure(),
      backendFor: (certificate, via) => this.#backends.acquire(certificate, via, ''),
      isOfOthers: () => false,
      async upgrade(_head, _certificate, transport) {
        await transport.send(Buffer.from('HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Length: 0\r\n\r\n'))
        transport.close()
        return undefined
      },
    })
  }

  get port(): number {
    return this.#terminator.port
  }

  serve(serving: ServingCertificate): void {
    this.#terminator.serve(serving)
  }

  async stop(): Promise<void> {
    this.#terminator.stop()
    await this.#backends.stop()
  }

  async #answer(request: Request, certificate: ClientCertificate | undefined): Promise<Response> {
    const { api, authenticator, clock, healthChecks, podStreams } = this.#api
    const user = await authenticator.authenticate(request.headers, authenticator.userOf(certificate, clock.nowMs()))
    if (!user.groups.includes('system:authenticated')) throw unauthorized()
    const names = readRequest(request).segments.filter(Boolean)
    this.#authorize(user, rightsByPath.get(names[0] ?? '') ?? ['proxy'])
    if (request.method !== 'GET' && request.method !== 'HEAD') return textResponse('only GET is served here\n', 405)
    const path = names.join('/')
    if (path === 'healthz') return textResponse('ok')
    if (path === 'pods') return Response.json(podListOf(api.registry, this.#nodeName))
    if (path === 'metrics/slis') return healthMetricsResponse(healthChecks.filter(({ live }) => live))
    if (!Object.hasOwn(kubeletEndpoints, path)) return textResponse('404 page not found\n', 404)
    return kubeletResponse(request, await podStreams.nodePage(this.#nodeName, path), kubeletEndpoints[path]!)
  }

  #authorize(user: UserInfo, subresources: string[]): void {
    const node = { group: '', version: 'v1', resource: 'nodes', namespace: '', name: this.#nodeName }
    const mayGet = (subresource: string) =>
      this.#api.authorizer.authorize({ user, verb: 'get', isResource: true, ...node, subresource, path: '' }).allowed
    if (subresources.some(mayGet)) return
    const asked = `user=${user.name}, verb=get, resource=nodes, subresource(s)=[${subresources.join(' ')}]`
    throw new ApiError(403, 'Forbidden', `Forbidden (${asked})`)
  }
}

function refusal(error: unknown): Response {
  const { message, code } = toApiError(error)
  return textResponse(`${message}\n`, code)
}
