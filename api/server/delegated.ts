import { isAdministrator } from '../auth/authorizer.ts'
import { impersonated } from '../auth/impersonation.ts'
import { ApiError, isReason } from '../object/api-error.ts'
import { statusOf } from '../object/status.ts'
import { tenantOf, type UserInfo } from '../object/user.ts'
import { toApiError } from '../resource/store-error.ts'
import type { InFlight } from './in-flight.ts'
import { Call } from './request/call.ts'
import type { Action, Delegate, Permit } from './request/delegate.ts'
import type { HttpVersion } from './request/http-version.ts'
import { type RequestInfo, readRequest } from './request/request-info.ts'
import type { ServerContext } from './request/server-context.ts'
import type { Uploads } from './request/uploads.ts'
import { errorResponse } from './response/respond.ts'

interface Handler {
  serving: ServerContext & { uploads: Uploads; inFlight: InFlight; delegate?: Delegate }
  identify(
    request: Request,
    info: RequestInfo,
    certificate?: UserInfo,
    via?: HttpVersion,
    address?: string,
  ): Promise<Call>
  authorize(call: Call): void
}

interface Arrival {
  request: Request
  info: RequestInfo
  certificate: UserInfo | undefined
  via: HttpVersion | undefined
  address: string
}

/** Passes a request to the server's `Delegate`. Undefined if it is not authenticated: the usual pipeline refuses and audits it. */
export async function delegatedResponse(handler: Handler, arrival: Arrival): Promise<Response | undefined> {
  const { request, info, certificate, via } = arrival
  const { authenticator, uploads, delegate } = handler.serving
  const { headers } = request
  const caller = await authenticator.authenticate(headers, certificate).catch(() => undefined)
  if (!caller?.groups.includes('system:authenticated')) return undefined
  const upload = uploads.begin(request, tenantOf(caller))
  try {
    await upload.arrival.promise
    if (upload.body instanceof ApiError) throw upload.body
    const begin = (action: Action) => permit(handler, arrival, action)
    const allows = (action: Action) => isAllowed(handler, headers, caller, action)
    return await delegate!.respond({ info, headers, body: upload.body!, isInProcess: via === undefined, allows, begin })
  } catch (error) {
    const response = errorResponse(undefined, toApiError(error))
    if (upload.body === undefined && via === 'http1') response.headers.set('connection', 'close')
    return response
  } finally {
    uploads.end(upload)
  }
}

function isAllowed({ serving: { authorizer } }: Handler, headers: Headers, caller: UserInfo, action: Action): boolean {
  const request = new Request(`https://localhost${action.path}`, { method: action.method })
  try {
    const call = new Call(request, readRequest(request), impersonated(caller, headers, authorizer), 0)
    return authorizer.authorize(call.attributes()).allowed
  } catch {
    // `permit` reports and audits a refused impersonation.
    return false
  }
}

async function permit(handler: Handler, arrival: Arrival, action: Action): Promise<Permit> {
  const { headers, signal } = arrival.request
  const request = new Request(`https://localhost${action.path}`, { method: action.method, headers })
  const info = readRequest(request)
  try {
    const call = await handler.identify(request, info, arrival.certificate, undefined, arrival.address)
    const audit = info.auditContext
    for (const [key, value] of Object.entries(action.annotations)) audit?.annotate(key, value)
    if (action.needsAdministrator) assertAdministrator(handler, call)
    authorize(handler, call, action, arrival)
    const left = handler.serving.inFlight.enter('stream', call.user)
    const leave = audit?.until(left) ?? left
    const revoked = new AbortController()
    const forget = handler.serving.authenticator.whenRevoked(call.revocableName, () => revoked.abort())
    await audit?.respond(200, true)
    const finish = (failure?: ApiError) => {
      if (failure) audit?.logResponseObject(statusOf(failure))
      forget()
      leave()
    }
    return { user: call.user, signal: AbortSignal.any([signal, revoked.signal]), finish }
  } catch (error) {
    throw await auditedRefusal(info, error)
  }
}

function authorize(handler: Handler, call: Call, { refusal }: Action, arrival: Arrival): void {
  try {
    handler.authorize(call)
  } catch (error) {
    if (refusal === undefined || !isReason(error, 'Forbidden')) throw error
    throw new ApiError(403, 'Forbidden', `${arrival.info.name} is forbidden: the user "${call.user.name}" ${refusal}`)
  }
}

function assertAdministrator({ serving }: Handler, call: Call): void {
  if (isAdministrator(serving.authorizer, call.user)) return
  call.info.auditContext?.annotate('authorization.k8s.io/decision', 'forbid')
  const reason = `this request needs a cluster administrator, and the user "${call.user.name}" lacks the role cluster-admin`
  throw new ApiError(403, 'Forbidden', `${call.info.name} is forbidden: ${reason}`)
}

export async function auditedRefusal({ auditContext }: RequestInfo, error: unknown): Promise<ApiError> {
  const refusal = toApiError(error)
  auditContext?.logResponseObject(statusOf(refusal))
  await auditContext?.respond(refusal.code)
  return refusal
}
