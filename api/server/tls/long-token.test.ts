import { afterAll, beforeAll, expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { noPodStreams, startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { pods } from '../../schema/generated/resources.ts'
import { tokenProtocol } from '../stream/channel-protocol.ts'
import { maxHeadBytes, maxTokenBytes } from './request-head.ts'

const token = randomBytes(maxTokenBytes).toString('base64url').slice(0, maxTokenBytes)
let t: TestServer

beforeAll(async () => {
  // kubectl drops output that arrives before it has created its streams, so it gets an echo of its input.
  const exec = async (_pod: unknown, { stdin }: { stdin?: boolean }) => {
    const echo = new TransformStream<Uint8Array, Uint8Array>()
    const streams = stdin ? { stdin: echo.writable, stdout: echo.readable } : { stdout: new Blob(['said']).stream() }
    return { ...streams, exit: Promise.resolve({ exitCode: 0 }), resize() {}, close() {} }
  }
  const tokens = new Map([[token, { name: 'ann', groups: ['system:masters'] }]])
  t = await startTestServer({ tokens, podStreams: { ...noPodStreams, exec } })
  const spec = { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }] }
  await t.client.resource(pods, 'default').create({ metadata: { name: 'p' }, spec })
})
afterAll(() => t.stop())

test.each([
  ['HTTP/2 and a WebSocket', { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'true' }],
  ['HTTP/1.1 and SPDY', { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'false', DISABLE_HTTP2: '1' }],
])(
  'kubectl exec works with the longest token over %s',
  async (_name, env) => {
    const kubeconfig = await t.kubeconfig('nobody', [])
    const command = [`--token=${token}`, 'exec', '-i', 'p', '--', 'cat']
    const output = await t.kubectlWith({ env, kubeconfig, input: 'said' }, ...command)
    expect(output).toMatchObject({ code: 0, stdout: 'said' })
  },
  60_000,
)

test("the longest token fits into a browser's WebSocket subprotocol", async () => {
  const protocols = ['v4.channel.k8s.io', tokenProtocol + Buffer.from(token).toString('base64url')]
  const url = `wss://127.0.0.1:${t.server.ports[0]}/api/v1/namespaces/default/pods/p/exec?command=echo&stdout=true`
  const socket = new WebSocket(url, { protocols, tls: { ca: t.authority.certificatePem } })
  const heard: string[] = []
  socket.onmessage = ({ data }) => heard.push(String(data))
  await new Promise((resolve) => socket.addEventListener('close', resolve))
  expect(heard.join()).toContain('said')
})

test('headers above the limit are refused', async () => {
  expect((await t.fetch('/version', { headers: { 'x-long': 'a'.repeat(maxHeadBytes) } })).status).toBe(431)
})
