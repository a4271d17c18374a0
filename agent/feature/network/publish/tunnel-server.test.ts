import { afterAll, beforeAll, expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { until, untilEqual } from '../../../../test/lab/until.ts'
import { Namespace } from '../../../network/test/namespace.ts'
import { parseAllowList, type Route } from './allow-list.ts'
import { nameOfHello } from './server-name.ts'
import { TunnelClient } from './tunnel-client.ts'
import { TunnelServer } from './tunnel-server.ts'

/** An entrance and sites on one loopback; pod and proxy give back what they get. With NAT and HAProxy: test/cluster/publish.long.ts. */
const host = '127.0.0.1'
const listen = { host, port: 4000 }
const [shop, other] = [NoiseSecretStream.keyPair(), NoiseSecretStream.keyPair()]
const scratch = mkdtempSync(join(tmpdir(), 'skein-entrance-'))
const proxyPath = join(scratch, 'proxy.sock')
const mirror = () => createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).pipe(socket))
const [pod, proxy] = [mirror(), mirror()]
const lines: TunnelClient[] = []
let namespace: Namespace
let leave: () => void
let entrance: TunnelServer

async function openEntrance(): Promise<void> {
  entrance = await TunnelServer.open({
    listen,
    publicHost: host,
    log: silentLogger,
    allowed: [
      [shop.publicKey.toString('hex'), parseAllowList('*.Shop.example., 2000-2010')],
      [other.publicKey.toString('hex'), parseAllowList('*.example')],
    ],
  })
}

async function site(keyPair: typeof shop, routes: Route[], allowedFrom?: string[]): Promise<TunnelClient> {
  const { promise: answered, resolve } = Promise.withResolvers<void>()
  const line = new TunnelClient(listen, keyPair, resolve)
  lines.push(line)
  const targets = new Map(routes.map((route) => [route, { endpoints: [{ address: host, port: 2010 }], allowedFrom }]))
  line.offer({ targets, proxyEntries: new Map([80, 443].map((port) => [port, proxyPath])) })
  await answered
  return line
}

const client = (port: number): Socket => connect({ host, port, allowHalfOpen: true }).on('error', () => {})

/** Sends, ends its direction, and gives all that comes back. */
function exchange(port: number, bytes: string | Buffer): Promise<Buffer> {
  const chunks: Buffer[] = []
  const socket = client(port)
    .on('data', (chunk: Buffer) => chunks.push(chunk))
    .end(bytes)
  return new Promise((resolve) => socket.on('close', () => resolve(Buffer.concat(chunks))))
}

beforeAll(async () => {
  namespace = new Namespace('entrance')
  leave = namespace.stay()
  await Promise.all([
    once(pod.listen(2010, host), 'listening'),
    once(proxy.listen(proxyPath), 'listening'),
    openEntrance(),
  ])
  await site(shop, ['till.shop.example', 2000, 2010, 22])
})

afterAll(async () => {
  for (const one of [...lines, pod, proxy]) one.close()
  await entrance?.close()
  leave?.()
  namespace?.remove()
  rmSync(scratch, { recursive: true })
})

test('bytes arrive whole in both directions, each of which ends by itself; no socket stays', async () => {
  await Promise.all(
    [0, 1, 70_000, 2_000_000]
      .map((size) => randomBytes(size))
      .map(async (bytes) => expect((await exchange(2000, bytes)).equals(bytes)).toBe(true)),
  )
  await until('all are closed', () => !/:20(00|10)\b/.test(namespace.sh('ss -Htn')))
})

test('a client that does not read holds up itself alone', async () => {
  const deaf = client(2000).pause()
  deaf.write(Buffer.alloc(100_000_000))
  await exchange(2000, Buffer.alloc(2_000_000))
  expect(deaf.writableLength).toBeGreaterThan(0)
  deaf.destroy()
})

test('HTTP goes by its host to the proxy, which is told the name', async () => {
  const request = 'GET / HTTP/1.1\r\nHOST: Till.shop.example:80\r\n\r\n'
  expect(`${await exchange(80, request)}`).toEndWith(`\x02\0\x11till.shop.example${request}`)
  for (const rest of ['Host: office.shop.example\r\n\r\n', '\r\nHost: till.shop.example\r\n'])
    expect(`${await exchange(80, `GET / HTTP/1.1\r\n${rest}`)}`).toStartWith('HTTP/1.1 503')
})

test('the last words of a proxy that closes arrive, though the client has not ended', async () => {
  const size = 3_000_000
  proxy.once('connection', (socket) =>
    socket
      .unpipe()
      .resume()
      .end(Buffer.alloc(size), () => socket.destroy()),
  )
  const slow = client(80)
  slow.write('GET / HTTP/1.1\r\nHost: till.shop.example\r\n\r\n')
  let received = 0
  for await (const chunk of slow) received += chunk.length
  expect(received).toBe(size)
})

test('TLS goes by its name, however the hello is cut', async () => {
  const arrived = new Promise<Buffer>((resolve) => pod.once('connection', (socket) => socket.once('data', resolve)))
  const tls = connectTls({ host, port: 2010, servername: 'till.shop.example' }).on('error', () => {})
  const hello = await arrived
  tls.destroy()
  const record = (body: Buffer) => Buffer.concat([Buffer.of(22, 3, 1, body.length >> 8, body.length & 255), body])
  const cut = Buffer.concat([record(hello.subarray(5, 7)), record(hello.subarray(7))])
  for (let length = 0; length < cut.length; length++) expect(nameOfHello(cut.subarray(0, length))).toBeUndefined()
  expect((await exchange(443, cut)).subarray(-cut.length)).toEqual(cut)
  expect(await exchange(443, 'GET / HTTP/1.1\r\n')).toBeEmpty()
})

test('what is not allowed, or in use, is refused with the reason', async () => {
  const notAllowed = 'it is not allowed there; add it to --allow-publish'
  expect(lines[0]!.answer.routes.map(([, fault]) => fault)).toEqual([
    '',
    '',
    'port 2010 is in use by another program there',
    notAllowed,
  ])
  expect((await site(other, ['till.shop.example', 'lab.example'])).answer.routes.map(([, fault]) => fault)).toEqual([
    notAllowed,
    '',
  ])
  expect((await site(NoiseSecretStream.keyPair(), [2001])).answer.refusal).toStartWith('this cluster is not allowed')
  await site(shop, [2002], ['192.0.2.0/24'])
  expect(await exchange(2002, 'not of the source ranges')).toBeEmpty()
  expect(await exchange(listen.port, 'GET / HTTP/1.1\r\n'.repeat(100))).toBeEmpty()
  for (const text of ['', '*', '9-1', '70000', 'http://shop'])
    expect(() => parseAllowList(text)).toThrow('expected names or ports')
})

test('sites come back to an entrance that restarts; what is taken back is closed, with its clients', async () => {
  await entrance.close()
  await openEntrance()
  await untilEqual('the answer', async () => `${await exchange(2000, 'again')}`, 'again')
  const staying = client(2000)
  staying.write('here')
  await once(staying, 'data')
  lines[0]!.offer({ targets: new Map(), proxyEntries: new Map() })
  await until(
    'all is closed',
    () => (staying.readableEnded || staying.destroyed) && !namespace.sh('ss -Htln').includes(':2000'),
  )
  staying.destroy()
})

test('a port that was taken is opened when it is free, and the node learns that without offering it again', async () => {
  const taken = mirror()
  await once(taken.listen(2009, host), 'listening')
  const line = await site(shop, [2009])
  expect(line.answer.routes[0]?.[1]).not.toBe('')
  taken.close()
  await untilEqual('the port is served', async () => line.answer.routes, [[2009, '']])
}, 60_000)
