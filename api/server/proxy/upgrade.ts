import { headText } from '../../codec/http-head.ts'
import type { ByteStream } from '../pod/pod-streams.ts'
import type { Call } from '../request/call.ts'
import { definitionFor } from '../request/route.ts'
import type { ServerContext } from '../request/server-context.ts'
import type { UpgradedConnection, UpgradeTransport } from '../stream/upgraded-connection.ts'
import type { IncomingResponse } from './http-exchange.ts'
import { proxiedResponse, proxyTarget, sendProxyRequest } from './verb.ts'

/**
 * A request that leaves HTTP through a proxy (WebSocket and the like). Only when the pod agrees (101) are the two
 * connections joined: else the client could go on with requests that nobody authorized. Then the pod's answer is the
 * client's, and the last. Upstream: tryUpgrade of k8s.io/apimachinery/pkg/util/proxy.
 */
export async function joinProxied(
  serving: ServerContext,
  call: Call,
  transport: UpgradeTransport,
): Promise<UpgradedConnection | Response> {
  const definition = definitionFor(serving.api.registry, call.info)
  const target = await proxyTarget(serving, call, definition)
  const protocol = call.request.headers.get('upgrade')!
  return await joinUpgraded(
    await sendProxyRequest(serving, call, target, { protocol, signal: transport.closed }),
    call,
    transport,
  )
}

/** Connects the client to the backend if the backend responded with 101. */
export async function joinUpgraded(
  incoming: IncomingResponse,
  call: Call,
  transport: UpgradeTransport,
): Promise<UpgradedConnection | Response> {
  const { status, headers, upgraded } = incoming
  if (!upgraded) return await proxiedResponse(incoming, call, () => {})
  await transport.send(Buffer.from(headText(`HTTP/1.1 ${status} Switching Protocols`, headers, [])))
  return joined(upgraded, transport)
}

function joined(stream: ByteStream, transport: UpgradeTransport): UpgradedConnection {
  const writer = stream.writable.getWriter()
  const reader = stream.readable.getReader()
  let isClosed = false
  const close = () => {
    if (isClosed) return
    isClosed = true
    transport.close()
    void Promise.allSettled([reader.cancel(), writer.abort()])
  }
  const copyOut = async () => {
    for (;;) {
      const { done, value } = await reader.read()
      if (done) return
      await transport.send(Buffer.from(value))
    }
  }
  // What breaks on the pod's side ends the connection: the client knows no other way to be told.
  copyOut().then(close, close)
  return { receive: (bytes) => writer.write(Buffer.from(bytes)).catch(close), close }
}
