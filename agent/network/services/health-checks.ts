import type { Node, Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Family } from '../address/address.ts'
import type { NodeFacts } from '../address/frontend.ts'
import { serviceFamilies } from '../address/service-families.ts'

/** kube-proxy's own, which load balancers of a site ask. */
export const proxyPort = 10256
/** A change that is not in force for this time makes the node unfit for load balancers. */
const patienceMs = 120_000
/** While a port is another program's. */
const retryMs = 30_000
/** Set by the cluster autoscaler before it removes a node. */
const goingTaint = 'ToBeDeletedByClusterAutoscaler'

export interface HealthChecksOptions {
  clock: Clock
  log: Logger
  /** Since when, by the monotonic clock, a change waits to be in force. */
  waitingSinceMs(): number | undefined
  /** The node hears of no changes any more, so its rules go out of date. */
  isStoreStopped?(): boolean
  /** This node's object. */
  node(): Node | undefined
}

interface ServiceCheck {
  port: number
  endpoints: number
  server?: { stop(force: boolean): unknown }
}

/**
 * What load balancers ask each node: whether it is fit (port 10256), and for services whose external policy is Local
 * whether it has a pod of them (their `healthCheckNodePort`).
 */
export class HealthChecks {
  isShuttingDown = false
  readonly #options: HealthChecksOptions
  /** By `namespace/name`. */
  readonly #services = new Map<string, ServiceCheck>()
  #proxy: { stop(force: boolean): unknown } | undefined
  #retryTimer: ReturnType<typeof setInterval> | undefined
  readonly #reported = new Set<number>()
  #families: readonly Family[] = ['IPv4']

  constructor(options: HealthChecksOptions) {
    this.#options = options
  }

  start(): void {
    this.#listen()
    this.#retryTimer = setInterval(() => this.#listen(), retryMs)
  }

  /** With IPv6, each socket serves both families. */
  setFamilies(families: readonly Family[]): void {
    this.#families = families
    this.#proxy?.stop(true)
    this.#proxy = undefined
    for (const check of this.#services.values()) {
      check.server?.stop(true)
      check.server = undefined
    }
    if (this.#retryTimer !== undefined) this.#listen()
  }

  stop(): void {
    clearInterval(this.#retryTimer)
    this.#retryTimer = undefined
    this.#proxy?.stop(true)
    for (const { server } of this.#services.values()) server?.stop(true)
    this.#services.clear()
  }

  /** `key` is `namespace/name`; `port` is undefined for services without such a check. */
  set(key: string, port: number | undefined, endpoints: number): void {
    const known = this.#services.get(key)
    if (known !== undefined && known.port === port) {
      known.endpoints = endpoints
      return
    }
    known?.server?.stop(true)
    this.#services.delete(key)
    if (port === undefined) return
    this.#services.set(key, { port, endpoints })
    if (this.#retryTimer !== undefined) this.#listen()
  }

  #listen(): void {
    this.#proxy ??= this.#serve(proxyPort, ({ url }) => this.#answerProxy(new URL(url).pathname))
    for (const [key, check] of this.#services)
      check.server ??= this.#serve(check.port, () => this.#answerService(key, check.endpoints))
  }

  #serve(port: number, fetch: (request: Request) => Response) {
    try {
      // Anybody can connect. Bun allows 10 s for a request, and the response ends the connection.
      const answerOnce = (request: Request) => {
        const response = fetch(request)
        response.headers.set('connection', 'close')
        return response
      }
      const hostname = this.#families.includes('IPv6') ? '::' : '0.0.0.0'
      const server = Bun.serve({ hostname, port, fetch: answerOnce, development: false })
      this.#reported.delete(port)
      return server
    } catch (error) {
      if (!this.#reported.has(port))
        this.#options.log.warn('cannot serve load balancer health checks: another program uses the port', {
          port,
          error: (error as Error).message,
        })
      this.#reported.add(port)
      return undefined
    }
  }

  get isHealthy(): boolean {
    if (this.#options.isStoreStopped?.()) return false
    const since = this.#options.waitingSinceMs()
    return since === undefined || this.#options.clock.monotonicMs() - since < patienceMs
  }

  #answerService(key: string, localEndpoints: number): Response {
    const [namespace, name] = key.split('/')
    const serviceProxyHealthy = this.isHealthy
    const body = { service: { namespace, name }, localEndpoints, serviceProxyHealthy }
    const weight = { 'x-load-balancing-endpoint-weight': `${localEndpoints}` }
    return answer(localEndpoints > 0 && serviceProxyHealthy, body, weight)
  }

  #answerProxy(path: string): Response {
    if (path !== '/healthz' && path !== '/livez') return new Response('404 page not found\n', { status: 404 })
    const healthy = this.isHealthy
    const time = new Date(this.#options.clock.nowMs()).toISOString()
    const status = Object.fromEntries(this.#families.map((family) => [family, { lastUpdated: time, healthy }]))
    const body = { lastUpdated: time, currentTime: time, healthy, status }
    if (path === '/livez') return answer(healthy, body)
    const nodeEligible = !this.isShuttingDown && isEligible(this.#options.node())
    return answer(healthy && nodeEligible, { ...body, nodeEligible })
  }
}

/** Source of bodies and headers: pkg/proxy/healthcheck. */
function answer(isGood: boolean, body: object, headers: Record<string, string> = {}): Response {
  return new Response(JSON.stringify(body), {
    status: isGood ? 200 : 503,
    headers: { 'content-type': 'application/json', 'x-content-type-options': 'nosniff', ...headers },
  })
}

/** A node that goes away gets no new connections. */
function isEligible(node: Node | undefined): boolean {
  if (node === undefined || node.metadata?.deletionTimestamp !== undefined) return false
  return !node.spec?.taints?.some(({ key }) => key === goingTaint)
}

/** The port at which a service is asked for, where it has one, and how many of its ready pods are on this node. */
export function healthCheckOf(
  service: Service,
  slices: EndpointSlice[],
  facts: NodeFacts,
): [number | undefined, number] {
  const { type, externalTrafficPolicy, healthCheckNodePort } = service.spec ?? {}
  const port =
    type === 'LoadBalancer' && externalTrafficPolicy === 'Local' ? healthCheckNodePort || undefined : undefined
  const local = slices
    .filter(({ addressType }) => addressType === serviceFamilies(service)[0])
    .flatMap(({ endpoints = [] }) => endpoints)
    .filter(({ nodeName, conditions }) => nodeName === facts.nodeName && conditions?.ready !== false)
  return [port, new Set(local.map(({ addresses }) => addresses[0])).size]
}
