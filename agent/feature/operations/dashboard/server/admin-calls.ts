/** Makes the listed admin calls for a signed-in user, after the API server has authorized and audited the request. */
import { ApiError } from '../../../../../api/object/api-error.ts'
import { badRequest } from '../../../../../api/object/status.ts'
import { dnsLabel } from '../../../../../api/schema/validation/rule/format.ts'
import type { Gateway } from '../../../../../api/server/gateway.ts'
import type { AdminHandler, AdminRegistry } from '../../../../framework/admin-rpc.ts'
import { adminCalls, adminGroup, type CallLine, type CallName, type CallRule } from '../model/admin-calls.ts'
import { reviewMs, type Sessions, type SignedIn } from './sessions.ts'

export interface AdminSources {
  gateway: Gateway
  sessions: Sessions
  admin?: Pick<AdminRegistry, 'get'>
}

interface CallRequest {
  name: string
  fields: Record<string, unknown>
  /** Asks only for this namespace's part of the response. */
  namespace?: string
  signal: AbortSignal
}

/** Refused requests are audited too, so any user can write this much to the log. */
const maxAuditedLength = 2048
/** A browser that is this far behind is not reading, and its call is cancelled. */
const maxQueuedLines = 10_000

/** What a user who may list a namespace's Ingresses gets of these responses. `prefix` is `NAMESPACE/`. */
export const namespaceParts = {
  'ingress-list': (routes: { kind: string; name: string }[], prefix: string) =>
    routes.filter(({ kind, name }) => kind === 'Ingress' && name.startsWith(prefix)),
  'certificate-list': ({ certificates }: { certificates: { secret: string }[] }, prefix: string) => ({
    issuers: [],
    certificates: certificates.filter(({ secret }) => secret.startsWith(prefix)),
  }),
}

/** The API request that stands for the call in RBAC and in the audit log. Throws ApiError for a call that is not listed. */
function apiRequestFor({ name, fields, namespace }: CallRequest) {
  if (!Object.hasOwn(adminCalls, name)) throw new ApiError(404, 'NotFound', 'the dashboard cannot make this admin call')
  const { verb, fields: audited = [], secretFields = [] }: CallRule = adminCalls[name as CallName]
  const permitted = [...audited, ...secretFields]
  const given = Object.keys(fields)
  if (given.some((key) => !permitted.includes(key))) {
    throw badRequest(`the dashboard permits only these fields for ${name}: ${permitted.join(', ') || 'none'}`)
  }
  const logged = JSON.stringify(fields, [...audited])
  if (logged.length > maxAuditedLength) throw badRequest(`the request is longer than ${maxAuditedLength} characters`)
  const annotations = { [`${adminGroup}/request`]: `${name} ${logged}` }
  if (namespace === undefined) {
    const isRead = verb === 'get' || (verb === 'settings' && given.length === 0)
    return { method: isRead ? 'GET' : 'POST', path: `/apis/${adminGroup}/v1/calls/${name}`, annotations }
  }
  if (!(name in namespaceParts)) throw badRequest(`${name} applies to the whole cluster, and takes no namespace`)
  if (dnsLabel(namespace).length > 0) throw badRequest('the name of the namespace is not valid')
  return { method: 'GET', path: `/apis/networking.k8s.io/v1/namespaces/${namespace}/ingresses`, annotations }
}

async function* linesOf(
  handler: AdminHandler | undefined,
  request: CallRequest,
  user: string,
): AsyncGenerator<CallLine> {
  const { name, fields, namespace, signal } = request
  if (!handler) {
    throw new ApiError(503, 'ServiceUnavailable', 'this node is still starting, or this feature is disabled on it')
  }
  const response = handler.respond(fields, signal, { user, command: `dashboard ${name}`, session: crypto.randomUUID() })
  if (Symbol.asyncIterator in response) {
    for await (const line of response) {
      signal.throwIfAborted()
      yield { item: JSON.parse(Buffer.from(line).toString()) }
    }
  } else if (namespace === undefined) yield { result: await response }
  else yield { result: namespaceParts[name as keyof typeof namespaceParts]((await response) as never, `${namespace}/`) }
}

/** Responds with lines of `CallLine`. The call is cancelled when the browser disconnects or its session ends. */
export async function serveAdminCall(
  { gateway, sessions, admin }: AdminSources,
  { session, visitor }: SignedIn,
  request: CallRequest,
): Promise<Response> {
  const finish = await gateway.begin(visitor, apiRequestFor(request))
  const cancelled = new AbortController()
  const signal = AbortSignal.any([request.signal, cancelled.signal])
  let isOpen = true
  const run = async (controller: ReadableStreamDefaultController<string>) => {
    const send = (line: CallLine) => {
      if (controller.desiredSize! < -maxQueuedLines) cancelled.abort()
      else if (isOpen && !signal.aborted) controller.enqueue(`${JSON.stringify(line)}\n`)
    }
    const reviews = setInterval(async () => ((await sessions.isLive(session)) ? send({}) : cancelled.abort()), reviewMs)
    try {
      for await (const line of linesOf(admin?.get(request.name), { ...request, signal }, session.user.name)) send(line)
      finish()
      send({ isDone: true })
    } catch (cause) {
      // Handlers throw plain errors for bad input too.
      const error = cause instanceof ApiError ? cause : badRequest((cause as Error).message)
      finish(error)
      send({ error: { code: error.code, message: error.message } })
    }
    clearInterval(reviews)
    if (isOpen) controller.close()
    isOpen = false
  }
  const body = new ReadableStream<string>({
    start: (controller) => void run(controller),
    cancel() {
      isOpen = false
      cancelled.abort()
    },
  })
  return new Response(body, { headers: { 'content-type': 'application/jsonl' } })
}
