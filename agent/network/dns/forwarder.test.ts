import { afterAll, afterEach, beforeAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { decode, encode } from '../test/dns-packet.ts'
import { join, Namespace } from '../test/namespace.ts'
import { Forwarder } from './forwarder.ts'
import { type Query, readQuery } from './wire.ts'

/** The test runs in the namespace of a host whose router is the name server, by IPv4, IPv6 and link-local. */
let host: Namespace
let router: Namespace
let leave: () => void
let forwarder: Forwarder
const stops: (() => void)[] = []
const directory = mkdtempSync(`${tmpdir()}/skein-forwarder-`)

function answerTo(query: Uint8Array): Uint8Array {
  const { id, questions } = decode(query)
  const answers = [{ name: questions![0]!.name, type: 'A', ttl: 0, data: '192.0.2.1' }]
  return encode({ type: 'response', id, questions, answers })
}

beforeAll(async () => {
  host = new Namespace('host')
  router = new Namespace('router')
  join([host, 'eth0', '192.168.77.10/24'], [router, 'lan', '192.168.77.1/24'])
  host.sh('ip addr add fd77::10/64 dev eth0 nodad; ip addr add fe80::10/64 dev eth0 nodad')
  router.sh('ip addr add fd77::1/64 dev lan nodad; ip addr add fe80::1/64 dev lan nodad')
  const udp = await router.enter(() =>
    Bun.udpSocket({
      hostname: '::',
      port: 53,
      socket: { data: (socket, query, port, from) => void socket.send(answerTo(query), port, from), error() {} },
    }),
  )
  const tcp = router.enter(() =>
    Bun.listen({
      hostname: '::',
      port: 53,
      socket: {
        data(socket, bytes) {
          const answer = answerTo(bytes.subarray(2))
          socket.write(Buffer.concat([Uint8Array.of(0, answer.length), answer]))
        },
      },
    }),
  )
  stops.push(
    () => udp.close(),
    () => tcp.stop(true),
  )
  leave = host.stay()
})

afterEach(() => forwarder.close())

afterAll(() => {
  leave?.()
  for (const stop of stops) stop()
  host?.remove()
  router?.remove()
  rmSync(directory, { recursive: true })
})

function useServers(...servers: string[]): void {
  const resolvConf = `${directory}/resolv.conf`
  writeFileSync(resolvConf, servers.map((server) => `nameserver ${server}\n`).join(''))
  forwarder = new Forwarder({ resolvConf, ownAddresses: [], clock: systemClock, log: silentLogger })
}

let count = 0

async function resolve(isTcp = false): Promise<unknown> {
  const questions = [{ name: `n${count++}.example.org`, type: 'A' }]
  const answer = await forwarder.forward(readQuery(encode({ type: 'query', id: 1, questions })) as Query, isTcp)
  return answer && decode(answer).answers![0]!.data
}

test.each([
  ['IPv4 beside IPv6', ['192.168.77.1', 'fd77::1']],
  ['IPv6 alone, in a long spelling', ['FD77:0:0::0001']],
  ['link-local with a zone', ['fe80::1%eth0']],
  ['behind servers to which there is no route', ['2001:db8::53', '198.51.100.53', '192.168.77.1']],
])('name servers are asked by UDP and TCP: %s', async (_, servers) => {
  useServers(...servers)
  expect(await resolve()).toBe('192.0.2.1')
  expect(await resolve(true)).toBe('192.0.2.1')
})

test.each([
  ['192.168.77.1', '192.168.77.10/24', '192.168.77.11/24'],
  ['fd77::1', 'fd77::10/64', 'fd77::11/64 nodad'],
])('%s is still asked after the host got another address', async (server, before, after) => {
  useServers(server)
  expect(await resolve()).toBe('192.0.2.1')
  host.sh(`ip addr del ${before} dev eth0; ip addr add ${after} dev eth0`)
  expect(await resolve()).toBe('192.0.2.1')
})

test('an answer from another sender than the server is ignored', async () => {
  const other = await Bun.udpSocket({ hostname: '127.0.0.2', port: 53, socket: { data() {} } })
  const server = await Bun.udpSocket({
    hostname: '127.0.0.1',
    port: 53,
    socket: {
      data(socket, query, port, from) {
        const { id, questions } = decode(query)
        const answers = [{ name: questions![0]!.name, type: 'A', ttl: 0, data: '192.0.2.66' }]
        other.send(encode({ type: 'response', id, questions, answers }), port, from)
        socket.send(answerTo(query), port, from)
      },
    },
  })
  stops.push(
    () => other.close(),
    () => server.close(),
  )
  useServers('127.0.0.1')
  expect(await resolve()).toBe('192.0.2.1')
})
