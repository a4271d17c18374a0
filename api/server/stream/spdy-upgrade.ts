import { badRequest } from '../../object/status.ts'
import type { Call } from '../request/call.ts'
import type { ServerContext } from '../request/server-context.ts'
import { PortForward } from './port-forward.ts'
import type { SpdyTransport } from './spdy/connection.ts'
import { remoteCommandProtocols, SpdyExec } from './spdy-exec.ts'
import { execOptions, streamTarget } from './target.ts'
import type { UpgradedConnection } from './upgraded-connection.ts'

const portForwardStreams = 'portforward.k8s.io'

/**
 * Exec, attach and port-forward of clients that upgrade the connection itself to SPDY (kubectl before 1.31 and
 * `KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false`). Throws ApiError before anything was answered.
 */
export async function beginSpdy(
  serving: ServerContext,
  call: Call,
  transport: SpdyTransport,
): Promise<UpgradedConnection> {
  const { protocol, open } = await prepare(serving, call)
  const lines = ['HTTP/1.1 101 Switching Protocols', 'Upgrade: SPDY/3.1', 'Connection: Upgrade']
  await transport.send(Buffer.from(`${[...lines, `X-Stream-Protocol-Version: ${protocol}`].join('\r\n')}\r\n\r\n`))
  const upgraded = open(transport)
  return { receive: (bytes) => upgraded.connection.receive(bytes), close: () => upgraded.close() }
}

async function prepare(serving: ServerContext, call: Call) {
  const { info, query, request } = call
  const { pod, ref } = await streamTarget(serving, call)
  const offered = (request.headers.get('x-stream-protocol-version') ?? '').split(',').map((name) => name.trim())
  if (info.subresource === 'portforward') {
    const open = (transport: SpdyTransport) =>
      new PortForward(transport, (port) => serving.podStreams.portForward(ref, port))
    return { protocol: portForwardStreams, open }
  }
  const protocol = remoteCommandProtocols.find(({ name }) => offered.includes(name))
  if (protocol === undefined) {
    const newest = remoteCommandProtocols[0]!.name
    throw badRequest(`none of the stream protocols is supported (${offered.join(', ')}): use ${newest}`)
  }
  const options = execOptions(query, pod)
  const command = query.getAll('command')
  if (info.subresource === 'exec' && command.length === 0) {
    throw badRequest('you must specify at least one command for the container')
  }
  const isExec = info.subresource === 'exec'
  const start = () =>
    isExec ? serving.podStreams.exec(ref, { ...options, command }) : serving.podStreams.attach(ref, options)
  return {
    protocol: protocol.name,
    open: (transport: SpdyTransport) => new SpdyExec(transport, protocol, options, start),
  }
}
