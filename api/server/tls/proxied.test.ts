import { afterAll, beforeAll, expect, test } from 'bun:test'
import { connect as connectHttp2 } from 'node:http2'
import { hostPodStreams } from '../../../test/kubectl/host-pod-streams.ts'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { pods } from '../../schema/generated/resources.ts'

// What pods answer begins with any byte, also with the one by which the front knows an early head.

let t: TestServer
let pod: ReturnType<typeof Bun.serve>

const stream = (bytes: Uint8Array) => new Blob([bytes as Uint8Array<ArrayBuffer>]).stream()
const icon = Uint8Array.of(0, 0, 1, 0, 7)
const html = Buffer.from(`<a href="near">${'x'.repeat(200_000)}</a>`)
const answers: Record<string, [ReadableStream | Uint8Array<ArrayBuffer>, string, Uint8Array]> = {
  icon: [icon, 'image/x-icon', icon],
  'streamed-icon': [stream(icon), 'image/x-icon', icon],
  zero: [Uint8Array.of(0), 'application/octet-stream', Uint8Array.of(0)],
  page: [stream(html), 'text/html', html],
  'small-page': [stream(html.subarray(0, 20)), 'text/html', html.subarray(0, 20)],
}

beforeAll(async () => {
  t = await startTestServer({ podStreams: hostPodStreams })
  pod = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    fetch: ({ url }) => {
      const [body, type] = answers[new URL(url).pathname.slice(1)]!
      return new Response(body, { headers: { 'content-type': type } })
    },
  })
  const container = { name: 'main', image: 'i', ports: [{ containerPort: pod.port! }] }
  await t.client
    .resource(pods, 'default')
    .create({ metadata: { name: 'p' }, spec: { nodeName: 'n', containers: [container] } })
})
afterAll(async () => {
  await pod.stop(true)
  await t.stop()
})

test.each(Object.keys(answers))('over HTTP/2 %s comes as the pod sent it', async (name) => {
  const { cert, key } = t.adminTls
  const session = connectHttp2(`https://127.0.0.1:${t.server.ports[0]}`, { ca: t.authority.certificatePem, cert, key })
  const asked = session.request({ ':path': `/api/v1/namespaces/default/pods/p/proxy/${name}` })
  const { promise, resolve, reject } = Promise.withResolvers<Record<string, unknown>>()
  asked.once('response', resolve).once('error', reject)
  const chunks: Buffer[] = []
  asked.on('data', (chunk: Buffer) => chunks.push(chunk))
  await new Promise((end) => asked.once('end', end))
  const body = Buffer.concat(chunks)
  expect(body.equals(answers[name]![2])).toBe(true)
  expect(Number((await promise)['content-length'] ?? body.length)).toBe(body.length)
  session.destroy()
})
