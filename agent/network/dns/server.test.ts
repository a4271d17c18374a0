import { afterEach, expect, test } from 'bun:test'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { until } from '../../../test/lab/until.ts'
import { DnsServer, type Resolve } from './server.ts'

let server: DnsServer
let port = 0
const sockets: Socket[] = []

async function listen(resolve: Resolve, idleSeconds = 60): Promise<void> {
  const probe = Bun.listen({ hostname: '127.0.0.1', port: 0, socket: { data() {} } })
  port = probe.port
  probe.stop(true)
  server = await DnsServer.listen({ address: '127.0.0.1', port, resolve, log: silentLogger, idleSeconds })
}

afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy()
  server.stop()
})

async function open(localAddress: string): Promise<Socket> {
  // The server may reset it.
  const socket = connect({ host: '127.0.0.1', port, localAddress }).on('error', () => {})
  sockets.push(socket)
  await new Promise((resolve) => socket.once('connect', resolve).once('close', resolve))
  return socket
}

const query = (byte: number) => Buffer.from([0, 1, byte])

test("one client's idle connections do not keep another client out", async () => {
  await listen((bytes) => bytes)
  for (let n = 0; n < 520; n++) (await open('127.0.0.2')).resume()
  const other = await open('127.0.0.3')
  other.write(query(7))
  expect(await once(other, 'data')).toEqual([query(7)])
})

test('a query that arrives byte by byte does not keep its connection open', async () => {
  await listen((bytes) => bytes, 5)
  const socket = (await open('127.0.0.2')).resume()
  const drip = setInterval(() => socket.write(Buffer.from([200])), 100)
  await new Promise((resolve) => socket.once('close', resolve))
  clearInterval(drip)
  expect(socket.bytesRead).toBe(0)
}, 20_000)

test("one client's slow queries take only a part of the room for them", async () => {
  let slow = 0
  await listen((bytes) => (bytes[0] === 7 ? bytes : new Promise(() => slow++)))
  for (let n = 0; n < 8; n++) (await open('127.0.0.2')).write(Buffer.concat(Array(90).fill(query(1))))
  await until('the queries have arrived', () => slow >= 500)
  const other = await open('127.0.0.3')
  other.write(query(7))
  await once(other, 'data')
  expect(slow).toBe(500)
})

test('a reply to a client that has left does not cost the next client its reply', async () => {
  const upstream = Promise.withResolvers<void>()
  let asked = 0
  await listen((bytes) => {
    asked++
    const answer = bytes.slice()
    return upstream.promise.then(() => answer)
  })
  let replies = 0
  const client = () => Bun.udpSocket({ hostname: '127.0.0.1', socket: { data: () => void replies++ } })
  const [gone, waiting] = [await client(), await client()]
  for (const socket of [gone, waiting]) socket.send(query(1), port, '127.0.0.1')
  await until('both have asked', () => asked === 2)
  gone.close()
  upstream.resolve()
  await until('the other has its reply', () => replies === 1).finally(() => waiting.close())
})
