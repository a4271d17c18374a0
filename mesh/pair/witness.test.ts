import { afterEach, beforeEach, expect, spyOn, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keyPair } from 'hypercore-crypto'
import { until } from '../../test/lab/until.ts'
import { silentLogger } from '../logger/logger.ts'
import * as endpoint from '../swarm/endpoint.ts'
import type { Arbiter } from './arbiter.ts'
import { senderNetwork } from './sender-network.ts'
import { WitnessClient } from './witness-client.ts'
import { digestOf, signerOf } from './witness-protocol.ts'
import { WitnessServer } from './witness-server.ts'
import { Witnesses } from './witnesses.ts'

const seedOf = (node: string): string => node.repeat(64)
const keyOf = (node: string): string => keyPair(Buffer.from(seedOf(node), 'hex')).publicKey.toString('hex')

let directory: string
let server: WitnessServer
let address: string
const open = (port = 0, host = '127.0.0.1') =>
  WitnessServer.open({ directory, host, port, log: silentLogger, limits: { logs: 3, logsPerAddress: 2 } })

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'skein-witness-'))
  server = await open()
  address = `${server.key}@127.0.0.1:${server.port}`
})
afterEach(async () => {
  await server.close()
  rmSync(directory, { recursive: true })
})

async function restart(meanwhile?: () => Promise<void>): Promise<void> {
  const { port } = server
  await server.close()
  await meanwhile?.()
  server = await open(port)
}

/** `nodes` is the claimant and its partner, such as `ab`. */
const arbiterOf = (nodes: string, log = 'main'): Arbiter =>
  new Witnesses(seedOf(nodes[0]!), 'k').of(address, log, [...nodes].map(keyOf))!

const claim = (nodes: string, id: number, log?: string): Promise<boolean | string> =>
  arbiterOf(nodes, log)
    .claim({ pairing: { id, arbiter: '' }, claimant: '', partner: '', contactMs: undefined })
    .catch(({ message }: Error) => message)

test('each pairing is granted to one node, also across a restart', async () => {
  const race = () => Promise.all([claim('ab', 7), claim('ba', 7)])
  const first = await race()
  expect(first.toSorted()).toEqual([false, true])
  await restart()
  expect(await claim(first[0] ? 'ba' : 'ab', 7)).toBe(false)
  expect(await race()).toEqual(first)
  expect([await claim('ba', 9), await claim('ba', 8), await claim('ab', 1, 'site')]).toEqual([true, false, true])
})

test('IPv6 and IPv4 reach the same register', async () => {
  await server.close()
  server = await open(0, '::')
  address = `${server.key}@[::1]:${server.port}`
  expect(await claim('ab', 7)).toBe(true)
  address = `${server.key}@127.0.0.1:${server.port}`
  expect([await claim('ba', 7), await claim('ba', 8)]).toEqual([false, true])
})

test.each(['127.0.0.1', '::1', '::'])('a host with both families is reached if it listens on %s', async (host) => {
  await server.close()
  server = await open(0, host)
  address = `${server.key}@127.0.0.1:${server.port}`
  using _dns = spyOn(endpoint, 'resolveIpv6').mockResolvedValue([{ host: '::1', port: server.port }])
  expect([await claim('ab', 7), await claim('ba', 7)]).toEqual([true, false])
})

test('the addresses of one /64 share a limit', () => {
  const count = (...addresses: string[]) => new Set(addresses.map(senderNetwork)).size
  expect(count('2001:db8::1', '2001:db8::1:2:3:4', '2001:db8:0:0:1::')).toBe(1)
  expect(count('fd00::1', 'fd00::1:2:3:4:5', '::ffff:192.0.2.1', '::ffff:192.0.2.2')).toBe(4)
})

test('a witness is silent until it has responded, and then its grant is known', async () => {
  await claim('ab', 7)
  const arbiter = arbiterOf('ba')
  expect(arbiter.silentForMs).toBeGreaterThan(0)
  await until('it responds', () => arbiter.silentForMs === 0)
  expect(arbiter.grant).toEqual({ pairing: 7, to: keyOf('a') })
})

test("a third node cannot use up a pair's grants", async () => {
  await claim('ca', 100)
  const request = { log: digestOf('k', 'main'), partner: keyOf('b'), pairing: 100 }
  const wrongSigner = { ...signerOf(seedOf('c')), key: keyOf('a') }
  const client = new WitnessClient(`127.0.0.1:${server.port}`, server.key)
  expect(await client.request(request, wrongSigner).catch(String)).toContain('signature')
  expect(await claim('ba', 7)).toBe(true)
})

test('a full witness still serves the logs that it has', async () => {
  const full = 'it has reached its limit of logs'
  expect([await claim('ab', 1, '1'), await claim('ab', 1, '2'), await claim('ab', 1, '3')]).toEqual([true, true, full])
  await restart()
  expect([await claim('ab', 1, '3'), await claim('ab', 1, '4'), await claim('ab', 2, '1')]).toEqual([true, full, true])
})

test('nothing is granted while the disk fails, or by a second process', async () => {
  expect(await open().catch(String)).toContain('another witness uses')
  const obstacle = join(directory, 'witness.json.new')
  mkdirSync(obstacle)
  for (const _ of [1, 2]) expect(await claim('ab', 7)).toBe('it cannot write to its disk')
  rmSync(obstacle, { recursive: true })
  expect(await claim('ab', 7)).toBe(true)
})

test('a damaged file is refused, and a witness without its file has a new name', async () => {
  await claim('ab', 7)
  await restart(async () => {
    const file = join(directory, 'witness.json')
    writeFileSync(file, readFileSync(file, 'utf8').replace('"pairing":7', '"pairing":6'))
    expect(await open().catch(String)).toContain('is damaged')
    rmSync(file)
  })
  expect(await claim('ba', 7)).toContain('another key')
}, 30_000)
