import { afterAll, beforeAll, expect, test } from 'bun:test'
import { connect as connectHttp2 } from 'node:http2'
import { connect, type TLSSocket } from 'node:tls'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { configmaps, nodes, pods } from '../../schema/generated/resources.ts'

// A client goes on once it has the headers: client-go's Watch() returns with them, and so do all log viewers.

let t: TestServer
const spoken = Promise.withResolvers<void>()

/** Says nothing until it is told to. */
function quiet(): ReadableStream<Uint8Array> {
  return new ReadableStream({
    async pull(controller) {
      await spoken.promise
      controller.enqueue(Buffer.from('a line\n'))
      controller.close()
    },
  })
}

beforeAll(async () => {
  const none = async (): Promise<never> => {
    throw new Error('not here')
  }
  t = await startTestServer({
    podStreams: { exec: none, attach: none, portForward: none, nodePage: none, logs: async () => quiet() },
  })
  await t.client.resource(nodes).create({ metadata: { name: 'n1' } })
  const spec = { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }] }
  await t.client.resource(pods, 'default').create({ metadata: { name: 'p' }, spec })
})
afterAll(() => t.stop())

async function dial(protocol: string): Promise<TLSSocket> {
  const { cert, key } = t.adminTls
  const ca = t.authority.certificatePem
  const socket = connect({ host: '127.0.0.1', port: t.server.ports[0], ca, cert, key, ALPNProtocols: [protocol] })
  await new Promise((resolve, reject) => socket.once('secureConnect', resolve).once('error', reject))
  return socket
}

/** Resolves with all that has come as soon as it has this. */
function until(socket: TLSSocket, isThere: (bytes: Buffer) => boolean): Promise<Buffer> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>()
  let bytes = Buffer.alloc(0)
  const add = (chunk: Buffer) => {
    bytes = Buffer.concat([bytes, chunk])
    if (isThere(bytes)) resolve(bytes)
  }
  socket.on('data', add).once('close', () => reject(new Error(`closed after ${JSON.stringify(String(bytes))}`)))
  return promise
}

const silent = [
  ['application/vnd.kubernetes.protobuf;stream=watch', '/api/v1/configmaps?watch=true'],
  ['application/json', '/api/v1/configmaps?watch=true'],
  ['application/json;as=Table;v=v1;g=meta.k8s.io', '/api/v1/configmaps?watch=true'],
  ['*/*', '/api/v1/namespaces/default/pods/p/log?follow=true'],
] as const

test.each(silent)('over HTTP/1.1 the headers come at once: %s %s', async (accept, path) => {
  const socket = await dial('http/1.1')
  const head = until(socket, (bytes) => bytes.includes('\r\n\r\n'))
  socket.write(`GET ${path} HTTP/1.1\r\nHost: api\r\nAccept: ${accept}\r\n\r\n`)
  const text = String(await head)
  expect(text).toStartWith('HTTP/1.1 200 OK\r\n')
  expect(text).toEndWith('\r\nTransfer-Encoding: chunked\r\n\r\n')
  socket.destroy()
})

test('over HTTP/1.1 a body follows its early head, and the connection goes on', async () => {
  const socket = await dial('http/1.1')
  const ask = async (path: string, end: string) => {
    const answer = until(socket, (bytes) => bytes.toString('latin1').endsWith(end))
    socket.write(`GET ${path} HTTP/1.1\r\nHost: api\r\n\r\n`)
    return String(await answer)
  }
  // Ends without an event.
  expect(await ask('/api/v1/configmaps?watch=true&timeoutSeconds=1', '\r\n0\r\n\r\n')).toStartWith('HTTP/1.1 200 OK')
  expect(await ask('/api/v1/namespaces/default/pods/p/log?follow=true', '\r\n\r\n')).toContain('chunked')
  const log = until(socket, (bytes) => bytes.includes('\r\n0\r\n\r\n'))
  spoken.resolve()
  expect(String(await log)).toBe('7\r\na line\n\r\n0\r\n\r\n')
  expect(await ask('/version', '}\n')).toContain('Content-Length: ')
  socket.destroy()
})

test('over HTTP/2 what ends at once is whole too', async () => {
  const { cert, key } = t.adminTls
  const session = connectHttp2(`https://127.0.0.1:${t.server.ports[0]}`, { ca: t.authority.certificatePem, cert, key })
  const ask = async (path: string, accept = '*/*') => {
    const stream = session.request({ ':path': path, accept })
    const { promise, resolve, reject } = Promise.withResolvers<Record<string, unknown>>()
    stream.once('response', resolve).once('error', reject)
    const chunks: Buffer[] = []
    stream.on('data', (chunk: Buffer) => chunks.push(chunk))
    await new Promise((end) => stream.once('end', end))
    const body = Buffer.concat(chunks)
    expect(Number((await promise)['content-length'] ?? body.length)).toBe(body.length)
    return body
  }
  spoken.resolve()
  for (let run = 0; run < 50; run++) {
    expect(String(await ask('/api/v1/namespaces/default/pods/p/log'))).toBe('a line\n')
  }
  const { registry } = t.api
  registry.cacheOf(registry.find('', 'v1', 'configmaps')!).forget()
  const watch = '/api/v1/namespaces/default/configmaps?watch=true&resourceVersion=1'
  const frame = await ask(watch, 'application/vnd.kubernetes.protobuf;stream=watch')
  expect([frame.readUInt32BE(0), frame.includes('ERROR')]).toEqual([frame.length - 4, true])
  session.destroy()
})

test.each(silent)('over HTTP/2 the headers come at once, and nothing is added: %s %s', async (accept, path) => {
  const { cert, key } = t.adminTls
  const session = connectHttp2(`https://127.0.0.1:${t.server.ports[0]}`, { ca: t.authority.certificatePem, cert, key })
  const stream = session.request({ ':path': path, accept })
  const { promise, resolve, reject } = Promise.withResolvers<number | undefined>()
  stream.once('response', (headers) => resolve(headers[':status'])).once('error', reject)
  expect(await promise).toBe(200)
  const first = new Promise<Buffer>((read) => stream.once('data', read))
  const name = `map-${crypto.randomUUID()}`
  await t.client.resource(configmaps, 'default').create({ metadata: { name } })
  const bytes = await first
  if (path.includes('log')) expect(String(bytes)).toBe('a line\n')
  else if (accept.includes('protobuf')) expect(bytes.readUInt32BE(0)).toBe(bytes.length - 4)
  else expect(JSON.parse(String(bytes).split('\n')[0]!).type).toBe('ADDED')
  session.destroy()
})
