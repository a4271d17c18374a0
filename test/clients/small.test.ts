import { afterAll, beforeAll, expect, test } from 'bun:test'
import { pods } from '../../api/schema/generated/resources.ts'
import { hostPodStreams } from '../kubectl/host-pod-streams.ts'
import { startTestServer, type TestServer } from '../kubectl/test-server.ts'
import { expectedLines, prepareClient } from './run.ts'

// All clients, with real pods on two servers and much more to carry: clients.long.ts.

let t: TestServer
/** Stands for what listens in the pod: sends back what it gets. */
let echo: Bun.TCPSocketListener<{ waiting: Buffer }>

beforeAll(async () => {
  t = await startTestServer({ podStreams: hostPodStreams })
  echo = Bun.listen({
    hostname: '127.0.0.1',
    port: 0,
    socket: {
      open(socket) {
        socket.data = { waiting: Buffer.alloc(0) }
      },
      data: (socket, bytes) => sendBack(socket, Buffer.concat([socket.data.waiting, bytes])),
      drain: (socket) => sendBack(socket, socket.data.waiting),
    },
  })
  const spec = { nodeName: 'n', containers: [{ name: 'main', image: 'i' }] }
  await t.client.resource(pods, 'default').create({ metadata: { name: 'p' }, spec })
})
afterAll(async () => {
  echo.stop(true)
  await t.stop()
})

function sendBack(socket: Bun.Socket<{ waiting: Buffer }>, bytes: Buffer): void {
  socket.data.waiting = Buffer.from(bytes.subarray(socket.write(bytes)))
}

test('a program on the JavaScript client watches, runs a command, forwards a port and reads a log', async () => {
  const bytes = 3_000_000
  const arguments_ = [await t.kubeconfig('program', ['system:masters']), 'p', `${echo.port}`, `${bytes}`]
  const child = Bun.spawn([...(await prepareClient('javascript')), ...arguments_], {
    stdout: 'pipe',
    stderr: 'inherit',
  })
  const said = (await new Response(child.stdout).text()).trimEnd().split('\n')
  expect(said).toEqual(expectedLines('javascript', bytes, '3 three'))
  expect(await child.exited).toBe(0)
}, 120_000)
