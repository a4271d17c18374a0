import type { Server } from 'bun'
import { Elysia } from 'elysia'
import type { Clock } from '../../mesh/clock/clock.ts'
import type { KeyedCertificate } from '../../mesh/identity/certificate.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { memoryBudget } from '../../mesh/thread/memory-budget.ts'
import { admissionPlugins } from '../admission/plugins.ts'
import { Authenticator, staticTokens, type TokenAuthenticator } from '../auth/authenticator.ts'
import type { Authorizer } from '../auth/authorizer.ts'
import { BootstrapTokens } from '../auth/bootstrap-tokens.ts'
import type { CertificateUser, ClientCertificate } from '../auth/certificate-user.ts'
import { NodeAuthorizer } from '../auth/node/node-authorizer.ts'
import { RbacAuthorizer } from '../auth/rbac.ts'
import { rbacSource } from '../auth/rbac-source.ts'
import type { Revocations } from '../auth/revocations.ts'
import { ServiceAccountTokens } from '../auth/service-account-tokens.ts'
import type { TokenKeys } from '../auth/token-keys.ts'
import { requestToken } from '../auth/token-request.ts'
import type { LocalApi } from '../local/local-api.ts'
import type { UserInfo } from '../object/user.ts'
import { Aggregation } from './aggregation/aggregation.ts'
import { Audit, type AuditLog, auditPolicyCheck } from './audit/audit.ts'
import { documentHandler } from './documents.ts'
import { Fairness } from './fairness/fairness.ts'
import { Gateway } from './gateway.ts'
import { Handler, type HandlerOptions } from './handler.ts'
import type { HealthCheck } from './health.ts'
import { InFlight } from './in-flight.ts'
import { type MetricSample, Metrics } from './metrics.ts'
import { ApiMonitoring } from './monitoring/monitoring.ts'
import { NodeSessions } from './node-session.ts'
import type { PodStreams } from './pod/pod-streams.ts'
import { type Deadlines, defaultDeadlines } from './request/deadlines.ts'
import type { HttpVersion } from './request/http-version.ts'
import { MemoryGate, type ProcessMemory } from './request/memory-gate.ts'
import { ObjectLimit, type ObjectsSize } from './request/object-limit.ts'
import type { SiteHints } from './request/server-context.ts'
import { Uploads } from './request/uploads.ts'
import { WriteBatches } from './request/write-batches.ts'
import { serveResourceMetrics } from './resource-metrics/resource-metrics.ts'
import { Downloads } from './response/downloads.ts'
import { type StreamSocket, streamSocketHandler } from './stream/session.ts'
import { Backends } from './tls/backends.ts'
import { InputBackpressure } from './tls/backpressure.ts'
import { raiseHeaderLimit } from './tls/request-head.ts'
import { type ServingCertificate, TlsTerminator, type TlsTerminatorOptions } from './tls/terminator.ts'
import { upgradeConnection } from './upgrade.ts'
import { type VersionInfo, versionInfo } from './version.ts'
import { upgradeRequest } from './web-socket.ts'
import { reachWebhooks } from './webhook-calls.ts'

/** The effect of an AuthenticationConfiguration. Its tokens are tried after the cluster's own. */
export interface ExternalAuthentication extends TokenAuthenticator {
  allowsAnonymous(path: string): boolean
}

export interface ApiServerOptions {
  /** From `startLocalApi`; stays the caller's to stop. */
  api: LocalApi
  clock: Clock
  log: Logger
  listen: { host: string; port: number }[]
  serving: ServingCertificate
  /** Authorities whose client certificates are believed, PEM. */
  clientAuthorities: string[]
  /** The cluster's, by which the API servers of extensions come to know this one. */
  authority(): KeyedCertificate
  serviceAccountKeys: TokenKeys
  /** `iss` of tokens and the audience of this API. Default `https://kubernetes.default.svc.cluster.local`. */
  issuer?: string
  podStreams: PodStreams
  /** metrics.k8s.io is served only if an APIService provides it. */
  omitsResourceMetrics?: boolean
  /** Where the audit log goes; absent: there is none. */
  audit?: AuditLog
  /** Pods need a service account and get its token. Default true; needs the ServiceAccount controller. */
  serviceAccountAdmission?: boolean
  /** For the unix sockets behind the TLS front: short, on a local file system, made with mode 0700. */
  socketDirectory: string
  /** Beside `ping`. */
  healthChecks?: HealthCheck[]
  /** Fixed bearer tokens, for bootstrap. */
  tokens?: Map<string, UserInfo>
  externalAuthentication?: ExternalAuthentication
  revocations?: Revocations
  version?: VersionInfo
  /** Per address of `listen`. Default 16,384; one source address gets a quarter. */
  maxConnections?: number
  deadlines?: Partial<Deadlines>
  /** Default: the budget of this process. */
  memory?: ProcessMemory
  site?: SiteHints
  delegate?: HandlerOptions['delegate']
}

export interface ApiServer {
  /** In the order of `listen`: useful when a port was 0. */
  ports: number[]
  metrics: Metrics
  monitoring: ApiMonitoring
  /** Why the stored audit policy is not applied, as a sentence. */
  auditPolicyProblem(): string | undefined
  /** The memory budget in bytes, while writes are rejected because it is used up. */
  exhaustedMemoryBudget(): number | undefined
  objectsNearLimit(): ObjectsSize | undefined
  /** One request without a socket, as this caller (of a client certificate; undefined: none). */
  handle(request: Request, user: UserInfo | undefined): Promise<Response>
  /** For the visitors of the page. */
  gateway: Gateway
  authorizer: Authorizer
  /** Serves the stream of an edge node. The caller has authenticated the node, and destroys the stream to end its access. */
  serveNode: NodeSessions['serve']
  /** Listens on one more address, or throws. The returned function closes the listener and its connections. */
  listen(address: { host: string; port: number }): () => void
  /** Another certificate for connections from now on; open ones go on. Throws when it is damaged. */
  serve(serving: ServingCertificate): void
  /** Closes all open connections, so that every watch and exec has to authenticate again. */
  disconnect(): void
  stop(): Promise<void>
}

const maxBackends = 256

/** Serves Kubernetes' API over TLS on all the addresses; rejects when one of them cannot be listened on. */
export async function startApiServer(options: ApiServerOptions): Promise<ApiServer> {
  raiseHeaderLimit()
  const deadlines = { ...defaultDeadlines, ...options.deadlines }
  const handler = new Handler(handlerOptions(options, deadlines))
  const { aggregation, authenticator } = handler.serving
  const apps = { http1: elysiaApp(handler, 'http1'), http2: elysiaApp(handler, 'http2') }
  const holds = new InputBackpressure()
  const makeServer: ConstructorParameters<typeof Backends>[2] = (path, certificate, via, address) =>
    serveUnix(apps[via], handler, holds, path, { certificate, via, address })
  const backends = new Backends(options.socketDirectory, maxBackends, makeServer)
  const monitoring = new ApiMonitoring(handler.serving, { ...options, deadlines })
  let fronts: TlsTerminator[] = []
  const leaveWebhooks = reachWebhooks(options.api.registry, options.podStreams)
  const nodeSessions = new NodeSessions(handler)
  const stop = async () => {
    nodeSessions.stop()
    leaveWebhooks()
    for (const terminator of fronts) terminator.stop()
    await backends.stop()
    aggregation.stop()
  }
  let { serving } = options
  const { clientAuthorities, clock, log, maxConnections = 16_384 } = options
  const upgrade: TlsTerminatorOptions['upgrade'] = (head, certificate, transport, address) =>
    upgradeConnection(handler, head, authenticator.userOf(certificate, clock.nowMs()), transport, address)
  const backendFor: TlsTerminatorOptions['backendFor'] = (...caller) => {
    monitoring.connected(caller[0])
    return backends.acquire(...caller)
  }
  const isOfOthers: TlsTerminatorOptions['isOfOthers'] = (info) => aggregation.apis.find(info) !== undefined
  const handing = { backendFor, upgrade, isOfOthers, holds, revocations: authenticator.revocations }
  const listen: ApiServer['listen'] = ({ host, port }) => {
    const front = listenOn({ host, port, serving, clientAuthorities, ...handing, maxConnections, deadlines, log })
    fronts.push(front)
    return () => {
      fronts = fronts.filter((other) => other !== front)
      front.stop()
    }
  }
  try {
    for (const address of options.listen) listen(address)
  } catch (error) {
    await stop()
    throw error
  }
  const { metrics, audit } = handler.serving
  const connections = () => fronts.reduce((sum, terminator) => sum + terminator.connections, 0)
  metrics.addGauge({ name: 'skein_api_connections', help: 'Open TLS connections.', read: connections })
  const handle: ApiServer['handle'] = (request, user) => handler.handle(request, user)
  const serve: ApiServer['serve'] = (next) => {
    for (const terminator of fronts) terminator.serve(next)
    monitoring.serve(next)
    serving = next
  }
  const auditPolicyProblem = () => audit?.problem
  const gateway = new Gateway(handler)
  return {
    ports: fronts.map((terminator) => terminator.port),
    metrics,
    monitoring,
    auditPolicyProblem,
    exhaustedMemoryBudget: () =>
      handler.serving.memory.exhaustedBudget() ?? handler.serving.objectLimit.exhaustedBudget(),
    objectsNearLimit: () => handler.serving.objectLimit.nearLimit(),
    handle,
    gateway,
    serveNode: (tunnel, node) => nodeSessions.serve(tunnel, node),
    authorizer: handler.serving.authorizer,
    listen,
    serve,
    disconnect() {
      for (const terminator of fronts) terminator.disconnect()
    },
    stop,
  }
}

function listenOn(options: TlsTerminatorOptions): TlsTerminator {
  try {
    return new TlsTerminator(options)
  } catch (cause) {
    const { host, port } = options
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new Error(
      `cannot serve the API on ${host}:${port} (${why}): check that this machine has the address and that the port is free`,
      {
        cause,
      },
    )
  }
}

function handlerOptions(options: ApiServerOptions, deadlines: Deadlines): HandlerOptions {
  const { api, clock, log, podStreams, authority } = options
  const issuer = options.issuer ?? 'https://kubernetes.default.svc.cluster.local'
  const view = api.registry.view()
  const external = options.externalAuthentication
  const tokens = new ServiceAccountTokens(
    options.serviceAccountKeys,
    issuer,
    clock,
    view,
    () => options.site?.branchView,
  )
  const authorizer = new NodeAuthorizer(view, new RbacAuthorizer(rbacSource(api.registry)), api.registry.edgeConfigMaps)
  const withAccounts = options.serviceAccountAdmission ?? true
  const plugins = admissionPlugins(api.registry, authorizer, withAccounts, log.child('admission'))
  for (const plugin of [...plugins, auditPolicyCheck]) api.registry.admission.add(plugin)
  api.actions.add('', 'serviceaccounts', 'token', requestToken(tokens))
  const version = options.version ?? versionInfo({ version: '0.0.0', commit: '', date: '' })
  const first = options.listen[0]
  const serverAddress = first ? `${first.host}:${first.port}` : ''
  const inFlight = new InFlight(50_000)
  const fairness = new Fairness(api.registry, clock)
  const metrics = new Metrics()
  const inflightName = 'apiserver_current_inflight_requests'
  const help = 'Maximal number of currently used inflight request limit of this apiserver per request kind.'
  metrics.addGauge({ name: `${inflightName}{request_kind="readOnly"}`, help, read: () => inFlight.reading })
  metrics.addGauge({ name: `${inflightName}{request_kind="mutating"}`, help, read: () => inFlight.writing })
  metrics.addGauge({
    name: 'apiserver_longrunning_requests',
    help: 'Long-running requests.',
    read: () => inFlight.streaming,
  })
  metrics.addSource(() => fairness.samples())
  const used = (kind: 'stale' | 'valid'): MetricSample => {
    const name = `serviceaccount_${kind}_tokens_total`
    const help = `Cumulative ${kind} projected service account tokens used`
    return { name, help, type: 'counter', value: tokens.uses[kind] }
  }
  metrics.addSource(() => [used('stale'), used('valid')])
  const audit = options.audit && new Audit(options.audit, api.registry, clock)
  if (audit) metrics.addSource(() => audit.samples())
  metrics.addSource(() => plugins.flatMap((plugin) => plugin.samples?.() ?? []))
  if (!options.omitsResourceMetrics) serveResourceMetrics(api.registry, podStreams, clock)
  const aggregation = new Aggregation({ registry: api.registry, podStreams, clock, authority })
  const objects = api.registry.cache.plainItems
  const memory = new MemoryGate(clock, log, authorizer, options.memory)
  const { budgetBytes = memoryBudget.totalBytes } = options.memory ?? {}
  const objectLimit = new ObjectLimit({ registry: api.registry, authorizer, budgetBytes, clock, log })
  metrics.addGauge({
    name: 'skein_api_objects_bytes',
    help: 'Uncompressed size of all objects.',
    read: () => objects.totalBytes,
  })
  api.registry.admitGrowth = (context, growth) => objectLimit.admit(context, growth)
  const ping: HealthCheck = { name: 'ping', live: true, check: () => undefined }
  return {
    api,
    clock,
    log,
    podStreams,
    aggregation,
    inFlight,
    fairness,
    metrics,
    audit,
    site: options.site,
    delegate: options.delegate,
    allowsAnonymous: (path) => external?.allowsAnonymous(path) ?? true,
    authenticator: new Authenticator(
      [
        staticTokens(options.tokens ?? new Map()),
        tokens,
        new BootstrapTokens(view, clock),
        ...(external ? [external] : []),
      ],
      options.revocations,
    ),
    authorizer,
    downloads: new Downloads(deadlines.idleMs),
    memory,
    objectLimit,
    uploads: new Uploads(deadlines.bodyMs),
    healthChecks: [ping, storeCheck(api), ...(options.healthChecks ?? [])],
    version,
    documents: documentHandler(api.registry, tokens, serverAddress, version.gitVersion, aggregation.documents),
  }
}

const storeAnswerMs = 2000

/** Whether reads can be answered: the store must name a revision, and this node must have it. */
function storeCheck(api: LocalApi): HealthCheck {
  const late = (ms: number) => new Promise<string>((resolve) => setTimeout(resolve, ms, `no answer in ${ms} ms`))
  const answered = () =>
    api.registry.refresh().then(
      () => undefined,
      (error: unknown) => (error instanceof Error ? error.message : String(error)),
    )
  return { name: 'store', check: () => Promise.race([answered(), late(storeAnswerMs)]) }
}

interface Caller {
  certificate: ClientCertificate | undefined
  via: HttpVersion
  address: string
}

/** A property of the request, because the entries of a WeakMap would slow the garbage collector. */
const sender = Symbol('sender')
type SentRequest = Request & { [sender]?: { user: CertificateUser | undefined; address: string } }
/** Shared by all servers, as the event loop is. */
const writeBatches = new WriteBatches()

/** One catch-all: the resolver is our own, since resources come and go at run time. */
function elysiaApp(handler: Handler, via: HttpVersion) {
  const answer = ({ request }: { request: SentRequest }) => {
    const { user, address } = request[sender]!
    return handler.handle(request, user, via, address)
  }
  return new Elysia({ aot: true }).all('/*', answer, { parse: 'none' })
}

function serveUnix(
  app: ReturnType<typeof elysiaApp>,
  handler: Handler,
  holds: InputBackpressure,
  path: string,
  { certificate, via, address }: Caller,
): Server<StreamSocket> {
  const options = {
    unix: path,
    http2: via === 'http2',
    // Idle watches stay open for as long as they like. The TLS front closes connections without a request.
    idleTimeout: 0,
    development: false,
    reusePort: false,
    // Of objects `Uploads` knows the bound; to a pod's proxy goes as much as is sent.
    maxRequestBodySize: Number.MAX_SAFE_INTEGER,
    async fetch(request: SentRequest, server: Server<StreamSocket>) {
      const isBatched = request.method !== 'GET' && request.method !== 'HEAD'
      // Before authentication, so that a revocation during the wait applies.
      if (isBatched) await writeBatches.join()
      const user = handler.serving.authenticator.userOf(certificate, handler.serving.clock.nowMs())
      if (via === 'http1' && request.headers.get('upgrade')?.toLowerCase() === 'websocket')
        return await upgradeRequest(handler, request, { user, address }, server, holds)
      request[sender] = { user, address }
      return await app.fetch(request)
    },
    websocket: streamSocketHandler,
    error() {
      return new Response('Internal error occurred\n', { status: 500 })
    },
  }
  // bun-types has no combination of unix and http2.
  return Bun.serve(options as unknown as Parameters<typeof Bun.serve>[0]) as unknown as Server<StreamSocket>
}
