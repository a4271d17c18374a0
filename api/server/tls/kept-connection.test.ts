import { afterAll, beforeAll, expect, test } from 'bun:test'
import { connect } from 'node:tls'
import { hostPodStreams } from '../../../test/kubectl/host-pod-streams.ts'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { pods } from '../../schema/generated/resources.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer({ podStreams: hostPodStreams })
  const spec = { nodeName: 'n', containers: [{ name: 'main', image: 'i' }] }
  await t.client.resource(pods, 'default').create({ metadata: { name: 'p' }, spec })
})
afterAll(() => t.stop())

/** A message of a client; its mask is zero, which changes nothing. */
function frame(content: Uint8Array): Buffer {
  const head = Buffer.alloc(14)
  head.writeUInt16BE(0x82ff)
  head.writeBigUInt64BE(BigInt(content.length), 2)
  return Buffer.concat([head, content])
}

test('a WebSocket that is a later request of its connection waits for a process too, and loses nothing', async () => {
  const socket = connect({ port: t.server.ports[0]!, host: '127.0.0.1', ca: t.authority.certificatePem, ...t.adminTls })
  let said = ''
  const saying = (text: string) =>
    new Promise<void>((resolve) => {
      const look = () => {
        if (!said.includes(text)) return
        socket.off('data', look)
        resolve()
      }
      socket.on('data', look)
      look()
    })
  socket.on('data', (bytes: Buffer) => {
    said += bytes.toString('latin1')
  })
  socket.write('GET /version HTTP/1.1\r\nHost: api\r\n\r\n')
  await saying('gitVersion')
  const command = ['sh', '-c', 'sleep 1; wc -c'].map((word) => `command=${encodeURIComponent(word)}`).join('&')
  const path = `/api/v1/namespaces/default/pods/p/exec?stdin=1&stdout=1&${command}`
  const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13'
  const protocol = 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: v5.channel.k8s.io'
  socket.write(`GET ${path} HTTP/1.1\r\nHost: api\r\n${upgrade}\r\n${protocol}\r\n\r\n`)
  await saying('101 Switching')
  expect(said).not.toContain('x-skein')
  for (let part = 0; part < 60; part++) socket.write(frame(new Uint8Array(1_000_001)))
  socket.write(frame(Buffer.from([255, 0])))
  await saying('"Success"')
  expect(said).toContain('\x0160000000\n')
  socket.destroy()
}, 60_000)

test('a WebSocket stays open until its client has read the end of a long output', async () => {
  const socket = connect({ port: t.server.ports[0]!, host: '127.0.0.1', ca: t.authority.certificatePem, ...t.adminTls })
  const chunks = socket[Symbol.asyncIterator]()
  let received = ''
  const readUntil = async (...texts: string[]) => {
    while (!texts.some((text) => received.includes(text))) {
      const { done, value } = await chunks.next()
      if (done) throw new Error(`closed before ${JSON.stringify(texts)}`)
      received += value.toString('latin1')
    }
  }
  /** With a mask of zero. */
  const control = (opcode: number, text: string) =>
    Buffer.from([opcode, 0x80 | text.length, 0, 0, 0, 0, ...Buffer.from(text)])
  const command = ['head', '-c', '300000', '/dev/zero'].map((word) => `command=${encodeURIComponent(word)}`).join('&')
  const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13'
  const protocol = 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: v5.channel.k8s.io'
  const path = `/api/v1/namespaces/default/pods/p/exec?stdout=1&${command}`
  socket.write(`GET ${path} HTTP/1.1\r\nHost: api\r\n${upgrade}\r\n${protocol}\r\n\r\n`)
  await readUntil('\x89\x05end 1')
  expect(received).toContain('"Success"')
  // The output contains pongs that nobody asked for.
  expect(received).toContain('\x8a\x00')
  socket.write(control(0x89, 'still reading'))
  await readUntil('still reading')
  // The server repeats its ping until the newest one is answered.
  for (let count = 1; !received.includes('\x88\x02\x03\xe8'); count++) {
    socket.write(control(0x8a, `end ${count}`))
    await readUntil(`end ${count + 1}`, '\x88\x02\x03\xe8')
  }
  socket.destroy()
}, 60_000)

test.each([0, 1])('pipelined POSTs are answered in order, after %i earlier requests', async (earlier) => {
  const { certificatePem: ca } = t.authority
  const socket = connect({ port: t.server.ports[0]!, host: '127.0.0.1', ca, ...t.adminTls })
  const post = (path: string) =>
    `POST ${path} HTTP/1.1\r\nHost: api\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}`
  const review = post('/apis/authentication.k8s.io/v1/selfsubjectreviews')
  const pipelined = review + post('/api/v1/namespaces/default/configmaps') + review
  const writes = earlier > 0 ? [review, pipelined] : [pipelined]
  let received = ''
  const statuses = (): string[] => received.match(/(?<=HTTP\/1.1 )\d{3}/g)?.slice(earlier) ?? []
  socket.write(writes.shift()!)
  for await (const chunk of socket) {
    received += chunk
    if (writes.length > 0) socket.write(writes.shift()!)
    if (statuses().length === 3) break
  }
  expect(statuses()).toEqual(['201', '422', '201'])
})
