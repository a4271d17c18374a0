import type { Clock } from '../../mesh/clock/clock.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { anonymous, unauthorized } from '../auth/authenticator.ts'
import { notAllowed, privilegedGroup } from '../auth/authorizer.ts'
import { outdated } from '../auth/certificate-user.ts'
import { impersonated } from '../auth/impersonation.ts'
import { isRevocable } from '../auth/revocations.ts'
import { badRequest, methodNotAllowed, statusOf } from '../object/status.ts'
import { tenantOf, type UserInfo } from '../object/user.ts'
import { toApiError } from '../resource/store-error.ts'
import { parseDuration } from '../schema/form.ts'
import type { Aggregation } from './aggregation/aggregation.ts'
import { remoteVerb } from './aggregation/verb.ts'
import type { Audit } from './audit/audit.ts'
import { delegatedResponse } from './delegated.ts'
import type { DocumentHandler } from './documents.ts'
import type { Fairness } from './fairness/fairness.ts'
import { failingChecks, type HealthCheck, healthEndpoints, healthResponse } from './health.ts'
import type { InFlight } from './in-flight.ts'
import type { Metrics } from './metrics.ts'
import { healthMetricsResponse } from './monitoring/health-metrics.ts'
import { Call } from './request/call.ts'
import type { Delegate } from './request/delegate.ts'
import type { HttpVersion } from './request/http-version.ts'
import type { MemoryGate } from './request/memory-gate.ts'
import { assertNarrow, narrowPatchOf } from './request/narrow-patch.ts'
import { nodeMetricsAccess } from './request/node-metrics.ts'
import type { ObjectLimit } from './request/object-limit.ts'
import { type RequestInfo, readRequest } from './request/request-info.ts'
import { checkRoute, noMethod, noRoute } from './request/route.ts'
import type { ServerContext, SiteHints } from './request/server-context.ts'
import { BodyTimeout, type Uploads } from './request/uploads.ts'
import { type Downloads, minCountedBytes } from './response/downloads.ts'
import { prettyResponse } from './response/pretty.ts'
import { errorResponse, objectResponse, textResponse } from './response/respond.ts'
import { revocableResponse } from './response/revocable.ts'
import { componentStatuses } from './verb/component-status.ts'
import { computedVerb } from './verb/computed.ts'
import { getVerb, listVerb, watchVerb } from './verb/read.ts'
import { isStreaming, subresourceVerb } from './verb/subresource.ts'
import { virtualResource } from './verb/virtual.ts'
import { createVerb, deleteCollectionVerb, deleteVerb, patchVerb, updateVerb } from './verb/write.ts'
import type { VersionInfo } from './version.ts'

/** What the pipeline works with. */
export interface HandlerOptions extends ServerContext {
  clock: Clock
  log: Logger
  inFlight: InFlight
  memory: MemoryGate
  objectLimit: ObjectLimit
  uploads: Uploads
  downloads: Downloads
  fairness: Fairness
  metrics: Metrics
  healthChecks: HealthCheck[]
  version: VersionInfo
  documents: DocumentHandler
  aggregation: Aggregation
  /** Absent: no audit log is written. */
  audit?: Audit
  site?: SiteHints
  delegate?: Delegate
  allowsAnonymous(path: string): boolean
}

const reading = new Set(['GET', 'HEAD'])
const writing = new Set(['create', 'update', 'patch', 'delete', 'deletecollection'])

/** Watches, logs and what is proxied may go on for as long as they like. Of watches the beginning is bounded. */
const isCounted = (info: RequestInfo) => !isStreaming(info)
const isOpen = (info: RequestInfo) => info.verb === 'watch' || isStreaming(info)

/** The pipeline of one request: authenticate, authorize, bound, answer; every refusal becomes a Status. */
export class Handler {
  readonly serving: HandlerOptions

  constructor(serving: HandlerOptions) {
    this.serving = serving
  }

  /** `via` absent: nobody stands between who asks and the response. */
  async handle(
    request: Request,
    certificate: UserInfo | undefined,
    via?: HttpVersion,
    address = '',
  ): Promise<Response> {
    const { metrics, clock, uploads, downloads } = this.serving
    const startMs = clock.monotonicMs()
    const info = readRequest(request)
    if (info.group === this.serving.delegate?.group) {
      const delegated = await delegatedResponse(this, { request, info, certificate, via, address })
      if (delegated) return delegated
    }
    let call: Call | undefined
    let response: Response
    try {
      call = await this.identify(request, info, certificate, via, address)
      const narrow = narrowPatchOf(this.serving.authorizer, call)
      this.authorize(call, nodeMetricsAccess(this.serving.authorizer, call) ?? call.attributes(narrow?.verb))
      if (this.#readsBody(info)) {
        const tenant = tenantOf(call.user)
        // Its response cannot be refused once the write is done.
        downloads.checkRoom(tenant)
        const room = this.serving.memory.admit(call)
        if (room) await room
        call.upload = uploads.begin(request, tenant)
        await call.upload.arrival.promise
      }
      if (narrow) assertNarrow(call, narrow)
      response = await this.#bounded(call)
      if (call.revocableName && isOpen(info)) response = revocableResponse(this.serving.authenticator, call, response)
    } catch (error) {
      response = this.#refusal(call, info, error)
      if (error instanceof BodyTimeout && via === 'http1') response.headers.set('connection', 'close')
    } finally {
      if (call?.upload) uploads.end(call.upload)
    }
    if (call?.isPretty && !isOpen(info)) response = await prettyResponse(call, response)
    if (call && call.responseBytes > minCountedBytes) response = this.#download(call, response)
    if (call?.place && !call.hasPlaceHeaders) {
      for (const [name, value] of call.place.headers) response.headers.set(name, value)
    }
    if (info.auditContext) {
      info.auditContext.mark(response)
      await info.auditContext.respond(response.status, isOpen(info) && response.ok)
    }
    metrics.observe(info, response.status, (clock.monotonicMs() - startMs) / 1000)
    return response
  }

  /** For requests that leave HTTP. `address`: the other end of the connection. */
  async admit(...of: Parameters<Handler['identify']>): Promise<Call> {
    const call = await this.identify(...of)
    this.authorize(call)
    return call
  }

  /** Whose request it is, and where it belongs. */
  async identify(
    request: Request,
    info: RequestInfo,
    certificate: UserInfo | undefined,
    via?: HttpVersion,
    address = '',
  ): Promise<Call> {
    if (info.isMalformed) throw badRequest('the path has an invalid escape')
    const timeout = info.query.get('timeout')
    if (timeout && !isOpen(info) && parseDuration(timeout) === undefined) {
      throw badRequest('invalid timeout specified in the request URL: give a duration such as 30s')
    }
    const { authorizer, clock, audit, fairness } = this.serving
    const caller = await this.#callerOf(request, info, certificate).catch((error) => {
      info.auditContext = audit?.trailOf(request, info, { user: undefined, address })
      throw error
    })
    info.auditContext = audit && (await audit.begin(request, info, { user: caller, address }))
    const user = impersonated(caller, request.headers, authorizer)
    if (user !== caller) info.auditContext?.logImpersonation(user)
    const call = new Call(request, info, user, clock.nowMs(), via)
    call.quorumAdvice = this.serving.site?.quorumAdvice
    if (caller !== certificate && isRevocable(caller.name)) call.revocableName = caller.name
    if (isCounted(info)) call.place = fairness.placeFor(user, info)
    return call
  }

  authorize(call: Call, attributes = call.attributes()): void {
    const { auditContext } = call.info
    const { allowed, reason } = this.serving.authorizer.authorize(attributes)
    auditContext?.annotate('authorization.k8s.io/decision', allowed ? 'allow' : 'forbid')
    auditContext?.annotate('authorization.k8s.io/reason', reason)
    if (!allowed) throw notAllowed(attributes, reason)
  }

  async #callerOf({ headers }: Request, { path }: RequestInfo, certificate: UserInfo | undefined): Promise<UserInfo> {
    const caller = await this.serving.authenticator.authenticate(headers, certificate)
    if (caller === outdated || (caller === anonymous && !this.serving.allowsAnonymous(path))) throw unauthorized()
    return caller
  }

  #refusal(call: Call | undefined, info: RequestInfo, error: unknown): Response {
    const answer = toApiError(error, call?.quorumAdvice)
    info.auditContext?.logResponseObject(statusOf(answer))
    if (answer.code === 500 && answer !== error) {
      info.auditContext?.failed(answer.message)
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
      this.serving.log.error('a request failed', { verb: info.verb, path: info.path, error: text })
    }
    return errorResponse(call, answer)
  }

  /** Counts a large response against its tenant until it is read. Administrators have no share. */
  #download(call: Call, response: Response): Response {
    const { info, user, via } = call
    if (!via || !response.body || info.method === 'HEAD' || user.groups.includes(privilegedGroup)) return response
    const { downloads } = this.serving
    try {
      if (info.method === 'GET') downloads.checkRoom(tenantOf(user))
    } catch (error) {
      call.seat?.leave()
      return this.#refusal(call, info, error)
    }
    return downloads.counted(response, tenantOf(user), call.responseBytes)
  }

  /** The bodies of proxied requests and of those for an extension's API server are passed on as they arrive. */
  #readsBody(info: RequestInfo): boolean {
    return info.isResource && !reading.has(info.method) && !isOpen(info) && !this.serving.aggregation.apis.find(info)
  }

  /** Once it is its turn. */
  async #bounded(call: Call): Promise<Response> {
    const seat = call.place && this.serving.fairness.enter(call)
    call.seat = seat instanceof Promise ? await seat : seat
    try {
      return await this.#counted(call)
    } finally {
      // Of a HEAD nobody reads the body.
      if (!call.seat?.isKept || call.info.method === 'HEAD') call.seat?.leave()
    }
  }

  async #counted(call: Call): Promise<Response> {
    const { info } = call
    const stays = isOpen(info)
    const remote = this.serving.aggregation.apis.find(info)
    // Its sender decides how long it takes, so it counts against the sender's streams and gives its seat back.
    const isRelayedUpload = remote !== undefined && call.request.body !== null
    if (isRelayedUpload) call.seat?.leave()
    const kind = stays || isRelayedUpload ? 'stream' : writing.has(info.verb) ? 'write' : 'read'
    const left = this.serving.inFlight.enter(kind, call.user)
    const leave = stays && info.auditContext ? info.auditContext.until(left) : left
    let isHandedOver = false
    try {
      if (remote) {
        const response = await remoteVerb(this.serving.aggregation, call, remote, stays ? leave : () => {})
        isHandedOver = stays && response.ok
        return response
      }
      if (!info.isResource) return await this.#answerPath(call)
      const response = await this.#answerResource(call, leave)
      isHandedOver = stays && response.ok
      return response
    } finally {
      if (!isHandedOver) leave()
    }
  }

  async #answerPath(call: Call): Promise<Response> {
    const { serving } = this
    const [, first = '', ...more] = call.info.segments
    if (healthEndpoints.has(first)) return healthResponse(call.info, serving.healthChecks)
    if (more.length === 0 && first === 'metrics') {
      return textResponse(await serving.metrics.scrape(), 200, 'text/plain; version=0.0.4; charset=utf-8')
    }
    if (first === 'metrics' && more.join('/') === 'slis') return healthMetricsResponse(serving.healthChecks)
    if (first === 'debug' && more[0] === 'api_priority_and_fairness' && more.length === 2) {
      const page = serving.fairness.page(more[1]!, Boolean(call.query.get('includeRequestDetails')))
      return page === undefined ? notFoundPath() : textResponse(page)
    }
    const isVersion = more.length === 0 && first === 'version'
    const document = isVersion ? objectResponse(call, serving.version) : await serving.documents(call)
    const isRouted = this.#isWebService(call.info)
    if (!document && isRouted) throw noRoute()
    if (isRouted && !reading.has(call.info.method)) throw noMethod()
    return document ?? notFoundPath()
  }

  async #answerResource(call: Call, leave: () => void): Promise<Response> {
    const { info } = call
    const { registry } = this.serving.api
    if (info.depth === 0) return notFoundPath()
    const definition = registry.resource(info.group, info.version, info.resource)
    if (!definition) return this.#unknownResource(info)
    checkRoute(info, definition)
    if (definition.deprecation !== undefined) call.warn(definition.deprecation)
    if (info.group === '' && info.resource === 'componentstatuses') {
      return await componentStatuses(call, definition, await failingChecks(this.serving.healthChecks))
    }
    if (!definition.storage) {
      const { made } = definition
      return await (made
        ? computedVerb(call, definition, made)
        : virtualResource(this.serving, call, definition, leave))
    }
    if (info.subresource !== '') return await subresourceVerb(this.serving, call, definition, leave)
    switch (info.verb) {
      case 'get':
        return await getVerb(registry, call, definition)
      case 'list':
        return await listVerb(registry, call, definition)
      case 'watch':
        return await watchVerb(registry, call, definition, leave)
      case 'create':
        return await createVerb(registry, call, definition)
      case 'update':
        return await updateVerb(registry, call, definition)
      case 'patch':
        return await patchVerb(registry, call, definition)
      case 'delete':
        return await deleteVerb(registry, call, definition)
      case 'deletecollection':
        return await deleteCollectionVerb(registry, call, definition)
      default:
        throw methodNotAllowed(definition, info.verb)
    }
  }

  #isGroupServed(group: string): boolean {
    return this.serving.api.registry.resources.some((resource) => resource.group === group)
  }

  /** Upstream: the router of a served group answers with a Status, Go's mux for all others. */
  #unknownResource({ group }: RequestInfo): Response {
    if (this.#isGroupServed(group)) throw noRoute()
    return notFoundPath()
  }

  /** Whether one of upstream's routers has this path, which knows methods. */
  #isWebService({ segments: [, first = '', group = '', version] }: RequestInfo): boolean {
    if (first !== 'apis') return webServices.has(first)
    return version !== undefined && group !== '' && this.#isGroupServed(group)
  }
}

const webServices = new Set(['api', 'version', 'openid', '.well-known'])

/** As Go's mux answers. */
function notFoundPath(): Response {
  return textResponse('404 page not found\n', 404)
}
