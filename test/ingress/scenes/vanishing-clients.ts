import { until } from '../../lab/until.ts'
import type { Client, Protocol, Request } from './clients.ts'
import { healthyHost, type Scene, type Stage } from './scene.ts'

type Way = Parameters<Client['leave']>[0]

/** Resolves when the pod has noticed that the client left. */
async function abandon({ connect, received }: Stage, protocol: Protocol, request: Request, how: Way): Promise<void> {
  const [client, index] = [await connect(protocol), received.length]
  const { begun } = client.send(request)
  await until('the pod has the request', () => received.length > index)
  if (!request.line.endsWith('/silent')) await begun
  client.leave(how)
  await until('the pod has noticed', () => received[index]!.isAbandoned)
}

function scene(protocol: Protocol, how: Way, when: string, request: Request, more: Partial<Scene> = {}): Scene {
  return {
    name: `${protocol}: ${how} ${when}`,
    outcome: 'noticed, sent 1x',
    ...more,
    async play(stage) {
      await abandon(stage, protocol, request, how)
      // A retry would reach the pod before this request has passed through the proxy.
      await (await stage.connect()).send({ line: 'GET /ok', host: healthyHost }).result
      return `noticed, sent ${stage.received.length}x`
    },
  }
}

const ways: [Protocol, Way][] = [
  ['HTTP/1.1', 'close'],
  ['HTTP/1.1', 'reset'],
  ['HTTP/1.1', 'half-close'],
  ['HTTP/1.1 with TLS', 'close'],
  ['HTTP/2', 'close'],
  ['HTTP/2', 'cancel'],
]
const webSocket = [
  'Connection: keep-alive, Upgrade',
  'Upgrade: websocket',
  'Sec-WebSocket-Version: 13',
  'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==',
]

export const vanishingClients: Scene[] = [
  ...ways.flatMap(([protocol, how]) => [
    scene(protocol, how, 'while a GET waits', { line: 'GET /silent' }),
    scene(protocol, how, 'while a POST waits', { line: 'POST /silent', body: 'item=1' }),
    scene(protocol, how, 'during a quiet stream', { line: 'GET /stream' }),
  ]),
  ...(['close', 'cancel'] as const).map((how) =>
    scene('HTTP/2', how, 'while a gRPC call waits', { line: 'POST /silent', body: 'item=1' }, { pods: ['http2'] }),
  ),
  scene('HTTP/1.1', 'close', 'of a WebSocket', { line: 'GET /upgrade', headers: webSocket }),
  ...Object.entries({ 'Content-Length: 10': 'hello', 'Transfer-Encoding: chunked': '5\r\nhello\r\n' }).map(
    ([header, body]): Scene => ({
      name: `an interrupted upload with ${header} does not look complete`,
      route: { annotations: { 'proxy-request-buffering': 'off' }, directives: 'proxy_request_buffering off;' },
      outcome: 'incomplete',
      async play(stage) {
        await abandon(stage, 'HTTP/1.1', { line: 'POST /silent', headers: [header], body, isRaw: true }, 'close')
        return stage.received[0]!.isWhole ? 'complete' : 'incomplete'
      },
    }),
  ),
  {
    name: 'abandoned streams do not count against limit-connections',
    route: { annotations: { 'limit-connections': '2' }, directives: 'limit_conn clients 2;' },
    outcome: '200',
    async play(stage) {
      for (const protocol of ['HTTP/1.1', 'HTTP/2'] as const)
        await abandon(stage, protocol, { line: 'GET /stream' }, 'close')
      return (await stage.connect()).send({ line: 'GET /ok' }).result
    },
  },
]
