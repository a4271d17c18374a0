import { ApiError } from '../../object/api-error.ts'
import type { ResourceDefinition } from '../../resource/definition.ts'
import type { Call } from '../request/call.ts'
import { admitConnection } from '../request/connect.ts'
import { namespaceOf } from '../request/route.ts'
import type { ServerContext } from '../request/server-context.ts'
import { onStreamEnd } from '../response/on-stream-end.ts'
import { offeredProtocols } from '../stream/channel-protocol.ts'
import { connectTo } from './connection.ts'
import { exchange, type IncomingResponse } from './http-exchange.ts'
import { rewriteHtml, rewriteUrl } from './rewrite.ts'
import { type ProxyTarget, podTarget, serviceTarget } from './target.ts'

/** Bodies up to this size are read whole: their length is known to the client, and their early end a Status. */
const wholeBytes = 128 * 1024

/** Headers that are about one connection. RFC 9110, section 7.6.1. */
const ofTheConnection = [
  'connection',
  'proxy-connection',
  'keep-alive',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'proxy-authenticate',
  'proxy-authorization',
]

/** What the browser may do is the API's to say. Upstream: corsRemovingTransport of apimachinery's proxy. */
const cors = ['allow-credentials', 'allow-headers', 'allow-methods', 'allow-origin'].map(
  (name) => `access-control-${name}`,
)

/**
 * pods/NAME/proxy/PATH and services/NAME/proxy/PATH: the request goes on to the pod, through the mesh where it is on
 * another node. Upstream: UpgradeAwareHandler of k8s.io/apimachinery/pkg/util/proxy.
 */
export async function proxyVerb(
  serving: ServerContext,
  call: Call,
  definition: ResourceDefinition,
  leave: () => void,
): Promise<Response> {
  const { request, info } = call
  const { base, path, search } = info.proxy!
  const target = await proxyTarget(serving, call, definition)
  if (path === '' && info.verb === 'get') {
    return new Response(null, { status: 301, headers: { location: `${base}/${search}` } })
  }
  request.signal.addEventListener('abort', leave, { once: true })
  const incoming = await sendProxyRequest(serving, call, target)
  return await proxiedResponse(incoming, call, leave)
}

/** Sends the request to the pod, as an upgrade request if `upgrade` is set. Throws ApiError 503. */
export async function sendProxyRequest(
  serving: ServerContext,
  call: Call,
  target: ProxyTarget,
  upgrade?: { protocol: string; signal: AbortSignal },
): Promise<IncomingResponse> {
  const { request, info } = call
  const { base, path, search } = info.proxy!
  try {
    const stream = await connectTo(serving.podStreams, target)
    return await exchange(stream, {
      method: info.method,
      target: `${path || '/'}${search}`,
      headers: forwardedHeaders(call.request, base + path, `${target.pod.name}:${target.port}`),
      body: upgrade ? null : request.body,
      sizeBytes: declaredBytes(request.headers),
      upgrade: upgrade?.protocol,
      signal: upgrade?.signal ?? request.signal,
    })
  } catch (error) {
    throw unreachable(error)
  }
}

export function declaredBytes(headers: Headers): number | undefined {
  const length = headers.get('content-length')
  return length !== null && /^\d{1,15}$/.test(length) && !headers.has('transfer-encoding') ? Number(length) : undefined
}

export function unreachable(error: unknown): ApiError {
  const why = error instanceof Error ? error.message : String(error)
  return new ApiError(503, 'ServiceUnavailable', `error trying to reach service: ${why}`)
}

export async function proxyTarget(
  serving: ServerContext,
  call: Call,
  definition: ResourceDefinition,
): Promise<ProxyTarget> {
  await admitConnection(serving, call, definition)
  const { registry } = serving.api
  const namespace = namespaceOf(call.info, definition)
  const { name } = call.info
  if (definition.resource === 'pods') return await podTarget(registry, definition, namespace, name, call.warnBehind)
  return await serviceTarget(registry, definition, namespace, name, Math.random(), call.warnBehind, serving.podStreams)
}

/** Credentials are for the API only: the caller's, and what a front proxy says of them. */
const credentials = /^(authorization$|impersonate-|x-remote-)/

/** The client's headers without its credentials, plus the forwarding headers. */
export function forwardedHeaders(request: Request, path: string, to = ''): Headers {
  const headers = new Headers(request.headers)
  const named = (headers.get('connection') ?? '').split(',').map((name) => name.trim())
  for (const name of [...ofTheConnection, 'content-length']) headers.delete(name)
  for (const name of named) if (/^[\w!#$%&'*+.^`|~-]+$/.test(name)) headers.delete(name)
  for (const name of [...headers.keys()]) if (credentials.test(name)) headers.delete(name)
  const protocols = offeredProtocols(headers)
  if (protocols.length > 0) headers.set('sec-websocket-protocol', protocols.join(', '))
  else headers.delete('sec-websocket-protocol')
  headers.set('host', to)
  headers.set('x-forwarded-uri', path)
  headers.set('x-forwarded-proto', 'https')
  const host = request.headers.get('host')
  if (host) headers.set('x-forwarded-host', host)
  return headers
}

/**
 * The backend's response for the client. `leave` is called when it has been read. Links are rewritten to go through the
 * pod's proxy.
 */
export async function proxiedResponse(
  { status, headers, body, sizeBytes }: IncomingResponse,
  { request, info, firstBytes }: Call,
  leave: () => void,
): Promise<Response> {
  for (const name of [...ofTheConnection, ...cors]) headers.delete(name)
  const base = info.proxy?.base
  const host = request.headers.get('host') ?? ''
  const location = headers.get('location')
  if (base !== undefined && location !== null) headers.set('location', rewriteUrl(location, base, host))
  const shown = (answer: Response) => (base === undefined ? answer : rewriteHtml(answer, base, host))
  if (!body) {
    leave()
    return new Response(null, { status, headers })
  }
  headers.delete('content-length')
  if (sizeBytes !== undefined && sizeBytes <= wholeBytes) {
    const bytes = await new Response(body).bytes().catch((error) => {
      throw unreachable(error)
    })
    leave()
    // What begins like a body that was marked has to be marked itself.
    const marked =
      firstBytes && bytes[0] === firstBytes[0]
        ? onStreamEnd(new Blob([bytes]).stream(), () => {}, undefined, firstBytes)
        : bytes
    return shown(new Response(marked, { status, headers }))
  }
  return shown(new Response(onStreamEnd(body, leave, undefined, firstBytes), { status, headers }))
}
