import { afterAll, expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { keyPair } from 'hypercore-crypto'
import HyperDHT from 'hyperdht'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { Rendezvous } from '../../../../../mesh/swarm/rendezvous.ts'
import { dialWebSocket } from '../../../../../mesh/websocket/dial.ts'
import { relayUrl } from '../protocol/relay.ts'
import { RelayedHandshakes } from './relayed-handshakes.ts'
import { maxClientsPerAddress, serveRelay } from './websocket-relay.ts'

const udp = { host: '127.0.0.1', port: 17_000 + (process.pid % 1000) * 4 }
const ports = [0, 1, 2, 3].map((index) => udp.port + index)
const rendezvous = await Rendezvous.open({ host: udp.host, address: udp.host, ports, bootstrap: [], log: silentLogger })
const relay = serveRelay(rendezvous, udp)
const dht = new HyperDHT({ host: udp.host, port: [0, 0], bootstrap: [udp] })
const [node, profile, stranger] = [HyperDHT.keyPair(), HyperDHT.keyPair(), keyPair(randomBytes(32))]
const url = relayUrl(`${udp.host}:${udp.port}`, node.publicKey.toString('hex'), profile.publicKey).href
let arrival = Promise.withResolvers<NoiseSecretStream>()
await dht
  .createServer({ shareLocalAddress: false }, (stream) => arrival.resolve(stream.on('error', () => {})))
  .listen(node)
afterAll(() => Promise.all([relay.stop(true), dht.destroy({ force: true }), rendezvous.close()]))

async function dial(as: typeof profile) {
  arrival = Promise.withResolvers()
  const client = dialWebSocket(url, as, node.publicKey, 60_000).catch(() => undefined)
  return { client, outer: await arrival.promise }
}
const accept = (outer: NoiseSecretStream) =>
  new RelayedHandshakes(node).accept(outer, profile.publicKey.toString('hex'))

test('megabytes pass in both directions, and the relay sees only ciphertext', async () => {
  const { client, outer } = await dial(profile)
  const inner = (await accept(outer))!
  let isExposed = false
  outer.on('data', (bytes) => (isExposed ||= (bytes as Buffer).includes('plain text')))
  inner.on('data', (bytes) => inner.write(bytes))
  const [stream, chunk, done] = [(await client)!, Buffer.alloc(100_000, 'plain text'), Promise.withResolvers<void>()]
  let left = 60
  stream.on('data', (bytes) => chunk.equals(bytes as Buffer) && --left === 0 && done.resolve())
  for (let count = 0; count < 60; count++) stream.write(chunk)
  await done.promise
  expect(isExposed).toBe(false)
  stream.destroy()
  await new Promise<void>((closed) => inner.on('close', () => closed()))
})

test("a ticket without the profile's key gets no session", async () => {
  expect((await accept((await dial(stranger)).outer)) === undefined).toBe(true)
})

test('a peer that does not consent receives nothing', async () => {
  const { client, outer } = await dial(profile)
  const received: unknown[] = []
  outer.on('data', (bytes) => received.push(bytes)).write(Buffer.from('SSH-2.0'))
  expect([await client, received]).toEqual([undefined, []])
})

test('the connections of one address are limited', async () => {
  const sockets = Array.from({ length: maxClientsPerAddress + 1 }, () => new WebSocket(url))
  await Promise.all(sockets.map((socket) => Promise.race([once(socket, 'open'), once(socket, 'close')])))
  expect((await fetch(url.replace('ws:', 'http:'))).status).toBe(503)
  for (const socket of sockets) socket.close()
})
