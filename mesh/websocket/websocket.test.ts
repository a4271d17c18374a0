import { afterEach, expect, test } from 'bun:test'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { silentLogger } from '../logger/logger.ts'
import { dialWebSocket } from './dial.ts'
import { WebSocketListener } from './listener.ts'

const serverKeys = NoiseSecretStream.keyPair()
const clientKeys = NoiseSecretStream.keyPair()
const open: { close(): Promise<void> }[] = []
afterEach(async () => {
  for (const listener of open.splice(0)) await listener.close()
})

function listen(
  isAllowed: (key: Buffer) => boolean,
  extra: { handshakeTimeoutMs?: number; maxHandshakes?: number } = {},
) {
  const accepted = Promise.withResolvers<NoiseSecretStream>()
  const listener = new WebSocketListener({
    host: '127.0.0.1',
    port: 0,
    keyPair: serverKeys,
    isAllowed,
    accept: accepted.resolve,
    log: silentLogger,
    ...extra,
  })
  open.push(listener)
  return { listener, accepted: accepted.promise, url: `ws://127.0.0.1:${listener.port}/skein` }
}

const closed = (stream: NoiseSecretStream) => new Promise<void>((resolve) => stream.once('close', resolve))

test('both ends know each other by key, and a message is a message', async () => {
  const { accepted, url } = listen((key) => key.equals(clientKeys.publicKey))
  const client = await dialWebSocket(url, clientKeys, serverKeys.publicKey, 60_000)
  const server = await accepted
  expect(server.remotePublicKey.equals(clientKeys.publicKey)).toBe(true)
  expect(server.handshakeHash.equals(client.handshakeHash)).toBe(true)
  const messages: string[] = []
  server.on('data', (message) => messages.push(String(message)))
  client.write(Buffer.from('one'))
  client.write(Buffer.from('two'))
  client.end(null)
  await new Promise<void>((resolve) => server.once('end', resolve))
  expect(messages).toEqual(['one', 'two'])
  server.end(null)
  await Promise.all([closed(server), closed(client)])
})

test('64 MB each way arrive as they were, with back-pressure', async () => {
  const { accepted, url } = listen(() => true)
  const client = await dialWebSocket(url, clientKeys, serverKeys.publicKey, 60_000)
  const server = await accepted
  const chunk = randomBytes(640 * 1024)
  const count = 100
  const digest = createHash('sha256')
  for (let index = 0; index < count; index++) digest.update(chunk)
  const expected = digest.digest('hex')
  const send = async (stream: NoiseSecretStream) => {
    for (let index = 0; index < count; index++) {
      if (!stream.write(chunk)) await new Promise<void>((resolve) => stream.once('drain', resolve))
    }
    stream.end(null)
  }
  const receive = (stream: NoiseSecretStream) =>
    new Promise<string>((resolve, reject) => {
      const hash = createHash('sha256')
      stream.on('data', (data) => hash.update(data as Buffer))
      stream.once('end', () => resolve(hash.digest('hex')))
      stream.once('error', reject)
    })
  const results = Promise.all([receive(server), receive(client)])
  await Promise.all([send(server), send(client)])
  expect(await results).toEqual([expected, expected])
}, 120_000)

test('a key that is not allowed is closed after the handshake and never handed on', async () => {
  let handedOn = false
  const { accepted, url } = listen(() => false)
  accepted.then(() => {
    handedOn = true
  })
  const client = await dialWebSocket(url, clientKeys, serverKeys.publicKey, 60_000)
  client.on('error', () => {})
  await closed(client)
  expect(handedOn).toBe(false)
})

test('another peer under the same URL is noticed', async () => {
  const { url } = listen(() => true)
  const wanted = NoiseSecretStream.keyPair().publicKey
  await expect(dialWebSocket(url, clientKeys, wanted, 5000)).rejects.toThrow()
})

test('nobody there: one clear error', async () => {
  const { listener, url } = listen(() => true)
  await listener.close()
  await expect(dialWebSocket(url, clientKeys, serverKeys.publicKey, 60_000)).rejects.toThrow(/cannot be reached/)
})

test('a handshake that never comes is ended, and more than the limit are refused', async () => {
  const { listener, url } = listen(() => true, { handshakeTimeoutMs: 300, maxHandshakes: 2 })
  const idle = [new WebSocket(url), new WebSocket(url)]
  const ended = idle.map((socket) => new Promise<void>((resolve) => socket.addEventListener('close', () => resolve())))
  await Promise.all(
    idle.map((socket) => new Promise<void>((resolve) => socket.addEventListener('open', () => resolve()))),
  )
  const refused = await fetch(`http://127.0.0.1:${listener.port}/skein`)
  expect(refused.status).toBe(503)
  await Promise.all(ended)
  const client = await dialWebSocket(url, clientKeys, serverKeys.publicKey, 60_000)
  client.destroy()
})

test('an address that holds all handshakes loses one to another address', async () => {
  const { listener, url } = listen(() => true, { handshakeTimeoutMs: 60_000, maxHandshakes: 2 })
  const idle = [new WebSocket(url), new WebSocket(url)]
  const next = (event: string) =>
    idle.map((socket) => new Promise((resolve) => socket.addEventListener(event, resolve)))
  const oneEnded = Promise.race(next('close'))
  await Promise.all(next('open'))
  const curl = ['curl', '-si', '--interface', '127.0.0.2', `http://127.0.0.1:${listener.port}/skein`]
  expect(await new Response(Bun.spawn(curl).stdout).text()).toMatch(/^HTTP\/1.1 426.*connection: close/is)
  await oneEnded
})

/** Head and mask of a binary frame; `isLast` and `isFirst` of its message. */
function frameHead(sizeBytes: number, isFirst: boolean, isLast: boolean): Buffer {
  const head = Buffer.alloc(14)
  head[0] = (isFirst ? 0x02 : 0) | (isLast ? 0x80 : 0)
  head[1] = 0xff
  head.writeBigUInt64BE(BigInt(sizeBytes), 2)
  return head
}

const tooLong: [string, Buffer[]][] = [
  ['when it begins', [frameHead(1 << 20, true, true), Buffer.alloc(1000)]],
  ['when its parts are', [true, false].flatMap((isFirst) => [frameHead(60_000, isFirst, false), Buffer.alloc(60_000)])],
]
test.each(tooLong)("a message too long to be a stranger's is refused %s", async (_, parts) => {
  const { listener } = listen(() => true, { handshakeTimeoutMs: 600_000 })
  const raw = connect({ host: '127.0.0.1', port: listener.port })
  const ended = new Promise<void>((resolve) => raw.once('close', () => resolve()))
  raw.on('error', () => {})
  const key = randomBytes(16).toString('base64')
  const lines = ['host: x', 'upgrade: websocket', 'connection: upgrade', 'sec-websocket-version: 13']
  raw.write(`GET /skein HTTP/1.1\r\n${lines.join('\r\n')}\r\nsec-websocket-key: ${key}\r\n\r\n`)
  const [answer] = await once(raw, 'data')
  expect(String(answer)).toStartWith('HTTP/1.1 101 ')
  raw.write(Buffer.concat(parts))
  await ended
})

test('who sends a body is not listened to', async () => {
  const { listener } = listen(() => true)
  const answer = await fetch(`http://127.0.0.1:${listener.port}/skein`, { method: 'POST', body: Buffer.alloc(1 << 20) })
  expect(answer.status).toBe(413)
})

test('garbage after the upgrade closes the connection and harms nobody', async () => {
  const { listener, url } = listen(() => true, { handshakeTimeoutMs: 60_000 })
  const socket = new WebSocket(url)
  await new Promise<void>((resolve) => socket.addEventListener('open', () => resolve()))
  const ended = new Promise<void>((resolve) => socket.addEventListener('close', () => resolve()))
  for (let count = 0; count < 10; count++) socket.send(randomBytes(1000))
  await ended
  const raw = connect({ host: '127.0.0.1', port: listener.port })
  raw.write(randomBytes(2000))
  raw.on('error', () => {})
  const client = await dialWebSocket(url, clientKeys, serverKeys.publicKey, 60_000)
  client.destroy()
  raw.destroy()
})

test('a cancelled dial closes a connection that has not opened', async () => {
  const [cancel, closed] = [new AbortController(), Promise.withResolvers<void>()]
  const socket = { data: () => cancel.abort(), close: () => closed.resolve() }
  using silent = Bun.listen({ hostname: '127.0.0.1', port: 0, socket })
  const dial = dialWebSocket(`ws://127.0.0.1:${silent.port}`, clientKeys, serverKeys.publicKey, 60_000, cancel.signal)
  expect(await dial.catch((error) => error)).toBe(cancel.signal.reason)
  await closed.promise
})
