import { until } from '../../lab/until.ts'
import type { Protocol, Request } from './clients.ts'
import { healthyHost, type Scene } from './scene.ts'

type Options = Partial<Scene> & { body?: string; headers?: string[]; first?: Request | false }

const warmUp: Request = { line: 'GET /ok' }
const [order, upload] = ['item=1', 'x'.repeat(200_000)]

/** The outcome is the client's result, and how often the pods got the request. */
function scene(protocol: Protocol, name: string, line: string, outcome: string, options: Options = {}): Scene {
  const { body, headers, first = warmUp, ...rest } = options
  return {
    name: `${protocol}: ${name}`,
    outcome,
    ...rest,
    async play({ connect, received }) {
      const client = await connect(protocol)
      if (first && (await client.send(first).result) !== '200') return 'the first request failed'
      const result = await client.send({ line, headers, body }).result
      const got = received.filter((one) => one.line === line)
      if (first === warmUp && !got[0]?.isOnReusedConnection) return 'the connection to the pod was not reused'
      return `${result}, sent ${got.length}x`
    },
  }
}

const timeout = { annotations: { 'proxy-read-timeout': '1' }, directives: 'proxy_read_timeout 1s;' }
const unreachable = 'No pod has received the request, and status 503 tells the client so.'

function ofProtocol(protocol: Protocol): Scene[] {
  const add = scene.bind(null, protocol)
  const post = { body: order }
  return [
    add('a POST whose pod closes a reused connection', 'POST /close-once', '502, sent 1x', post),
    add('a POST whose pod resets a reused connection', 'POST /reset-once', '502, sent 1x', post),
    add('a POST whose pod closes a new connection', 'POST /close-once', '502, sent 1x', { ...post, first: false }),
    add('a POST without a body', 'POST /close-once', '502, sent 1x'),
    add('a large POST', 'POST /close-once', '502, sent 1x', { body: upload }),
    add('a PATCH', 'PATCH /close-once', '502, sent 1x', post),
    add('a POST whose pod closes after an interim response', 'POST /close-once', '502, sent 1x', {
      ...post,
      headers: ['Expect: 100-continue'],
    }),
    add('a POST whose pod dies within the head', 'POST /half-head', '502, sent 1x', post),
    add('a POST whose response has a malformed header', 'POST /bad-head', '502, sent 1x', post),
    add('a POST whose pod dies within the body', 'POST /half-body', '200 cut off, sent 1x', post),
    add('a POST whose pod dies between two chunks', 'POST /half-chunks', '200 cut off, sent 1x', post),
    add('a POST whose response has a malformed chunk', 'POST /bad-chunk', '502, sent 1x', {
      ...post,
      nginx: {
        outcome: `${protocol === 'HTTP/2' ? '200 cut off' : 'no response'}, sent 1x`,
        why: 'The chunk arrives together with the head, so the client can still get an error status.',
      },
    }),
    add('a POST that times out', 'POST /silent', '504, sent 1x', { ...post, route: timeout, first: false }),
    add('a GET whose pod closes a reused connection', 'GET /close-once', '200, sent 2x'),
    add('a GET whose pod resets a reused connection', 'GET /reset-once', '200, sent 2x'),
    add('a GET whose pod closes a new connection', 'GET /close-once', '200, sent 2x', { first: false }),
    add('a HEAD', 'HEAD /close-once', '200, sent 2x'),
    add('a DELETE', 'DELETE /close-once', '200, sent 2x'),
    add('a GET that fails every time', 'GET /close', '502, sent 4x', {
      nginx: { outcome: '502, sent 3x', why: 'Four attempts find a healthy pod even if a dead node had three.' },
    }),
    add('a GET that the pod answers with 503', 'GET /error', '503, sent 1x'),
    add('a GET on a route without retries', 'GET /close-once', '502, sent 1x', {
      route: { annotations: { 'proxy-next-upstream': 'off' }, directives: 'proxy_next_upstream off;' },
    }),
    add('an unknown method', 'CHARGE /close-once', '502, sent 1x', {
      nginx: { outcome: '200, sent 2x', why: 'Nothing says that an unknown method is idempotent.' },
    }),
    add('a large PUT', 'PUT /close-once', '502, sent 1x', {
      body: upload,
      nginx: { outcome: '200, sent 2x', why: 'Skein streams bodies, so it has no copy to send again.' },
    }),
    add('a GET whose pod dies within the head', 'GET /half-head-once', '502, sent 1x', {
      nginx: { outcome: '200, sent 2x', why: 'The pod had begun to respond. Traefik does not retry then either.' },
    }),
    add('a GET that times out', 'GET /silent', '504, sent 1x', {
      route: timeout,
      first: false,
      nginx: { outcome: '504, sent 3x', why: 'Repeating a slow request multiplies the load that made it slow.' },
    }),
    add('a POST whose first pod refuses the connection', 'POST /ok', '200, sent 1x', {
      ...post,
      pods: ['closed', 'http1'],
      first: false,
    }),
    add('a POST whose first pod is gone', 'POST /ok', '200, sent 1x', {
      ...post,
      pods: ['gone', 'http1'],
      first: false,
    }),
    add('all pods refuse the connection', 'POST /ok', '503, sent 0x', {
      pods: ['closed', 'closed'],
      first: { ...warmUp, host: healthyHost },
      nginx: { outcome: '502, sent 0x', why: unreachable },
    }),
    add('all pods are gone, and the client has used its connection before', 'POST /ok', '503, sent 0x', {
      pods: ['gone'],
      first: { ...warmUp, host: healthyHost },
      nginx: { outcome: '504, sent 0x', why: unreachable },
    }),
  ]
}

const call: Options = { pods: ['http2'], body: order }

export const failingPods: Scene[] = [
  ...ofProtocol('HTTP/1.1'),
  ...ofProtocol('HTTP/2'),
  scene('HTTP/1.1', 'a small PUT', 'PUT /close-once', '200, sent 2x', { body: order }),
  scene('HTTP/2', 'a gRPC call whose pod dies', 'POST /close', '502, sent 1x', call),
  scene('HTTP/2', 'a gRPC call whose pod resets the stream', 'POST /reset', '502, sent 1x', call),
  scene('HTTP/2', 'a gRPC call that the pod refuses unprocessed', 'POST /refuse', 'refused, sent 1x', {
    ...call,
    nginx: { outcome: '502, sent 1x', why: "The pod's promise is passed on, so that the client can safely retry." },
  }),
  {
    name: 'a POST after the pod has closed its idle connection',
    outcome: '200',
    async play({ connect, received }) {
      const client = await connect()
      await client.send({ line: 'GET /ok-and-close' }).result
      await until('the proxy has closed its side', () => received[0]!.isAbandoned)
      return client.send({ line: 'POST /ok', body: order }).result
    },
  },
]
