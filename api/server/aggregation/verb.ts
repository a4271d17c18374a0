import { ApiError } from '../../object/api-error.ts'
import type { IncomingResponse } from '../proxy/http-exchange.ts'
import { joinUpgraded } from '../proxy/upgrade.ts'
import { declaredBytes, forwardedHeaders, proxiedResponse, unreachable } from '../proxy/verb.ts'
import type { Call } from '../request/call.ts'
import type { UpgradedConnection, UpgradeTransport } from '../stream/upgraded-connection.ts'
import type { Aggregation } from './aggregation.ts'
import type { RemoteApi } from './remote-apis.ts'

/**
 * A request that the API server of an extension answers; here it was authorized. Upstream: proxyHandler of
 * k8s.io/kube-aggregator/pkg/apiserver/handler_proxy.go.
 */
export async function remoteVerb(
  aggregation: Aggregation,
  call: Call,
  api: RemoteApi,
  leave: () => void,
): Promise<Response> {
  call.request.signal.addEventListener('abort', leave, { once: true })
  return await proxiedResponse(await ask(aggregation, call, api), call, leave)
}

/** One that leaves HTTP. */
export async function joinRemote(
  aggregation: Aggregation,
  call: Call,
  api: RemoteApi,
  transport: UpgradeTransport,
): Promise<UpgradedConnection | Response> {
  const protocol = call.request.headers.get('upgrade')!
  return await joinUpgraded(await ask(aggregation, call, api, { protocol, signal: transport.closed }), call, transport)
}

/** Who sends clients elsewhere could have them show their credentials there. */
const redirected = 'the backend attempted to redirect this request, which is not permitted'

async function ask(
  { servers }: Aggregation,
  { request, info, user }: Call,
  api: RemoteApi,
  upgrade?: { protocol: string; signal: AbortSignal },
): Promise<IncomingResponse> {
  // Without Retry-After, which would have client-go ask again and again in place of saying this.
  if (!api.isAvailable) throw new ApiError(503, 'ServiceUnavailable', `${api.name} is not available: ${api.reason}`)
  // As it was authorized, and not as it was written.
  const path = encodeURI(info.path).replace(/[?#]/g, encodeURIComponent)
  const query = info.query.toString()
  let incoming: IncomingResponse
  try {
    incoming = await servers.ask(api, user, {
      method: info.method,
      target: query === '' ? path : `${path}?${query}`,
      headers: forwardedHeaders(request, path),
      body: upgrade ? null : request.body,
      sizeBytes: declaredBytes(request.headers),
      upgrade: upgrade?.protocol,
      signal: upgrade?.signal ?? request.signal,
    })
  } catch (error) {
    throw error instanceof ApiError && error.code < 500 ? error : unreachable(error)
  }
  if (incoming.status >= 300 && incoming.status < 400 && incoming.headers.has('location')) {
    await incoming.body?.cancel()
    throw new ApiError(502, 'BadGateway', redirected)
  }
  return incoming
}
