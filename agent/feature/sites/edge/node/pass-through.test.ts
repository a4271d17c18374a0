import { afterEach, beforeEach, expect, test } from 'bun:test'
import { connect, type Socket } from 'node:net'
import { PassThrough as Echo } from 'node:stream'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import type { Tunnels } from '../../../../../mesh/tunnel/tunnels.ts'
import { PassThrough } from './pass-through.ts'

let ports: PassThrough
let port: number
let tunnelCount: number
let withQuorum: string[]
const uplink = { peer: undefined as string | undefined, hasQuorumAt: (peer: string) => withQuorum.includes(peer) }
const clients: Socket[] = []

beforeEach(async () => {
  uplink.peer = 'first'
  tunnelCount = 0
  const open = async () => {
    tunnelCount++
    return new Echo()
  }
  ports = new PassThrough({ open } as unknown as Tunnels, uplink, silentLogger)
  port = await ports.listen({ host: '127.0.0.1', port: 0 }, 'api-tls')
})
afterEach(() => {
  for (const client of clients.splice(0)) client.destroy()
  ports.close()
})

function clientAt(localAddress: string): Socket {
  const client = connect({ host: '127.0.0.1', port, localAddress })
  clients.push(client)
  return client.on('error', () => client.destroy())
}

const isServed = (client: Socket) =>
  new Promise<boolean>((resolve) => {
    client.once('data', () => resolve(true)).once('close', () => resolve(false))
    client.write('hello')
  })

test('a client that only checks the port causes no traffic to the uplink', async () => {
  await new Promise((resolve) => clientAt('127.0.0.2').once('close', resolve).resume().end())
  expect(tunnelCount).toBe(0)
})

test('two pods cannot take all connections', async () => {
  const many = ['127.0.0.2', '127.0.0.3'].flatMap((address) => Array.from({ length: 128 }, () => clientAt(address)))
  expect(await Promise.all(many.map(isServed))).not.toContain(false)
  expect(await isServed(clientAt('127.0.0.2'))).toBe(false)
  expect(await isServed(clientAt('127.0.0.4'))).toBe(true)
})

test.each<[string | undefined, string[], boolean]>([
  ['second', ['second'], false],
  ['second', ['first', 'second'], true],
  [undefined, [], true],
])('with the new uplink %p and quorum at %j, a connection stays: %p', async (peer, peers, stays) => {
  const client = clientAt('127.0.0.2')
  await isServed(client)
  uplink.peer = peer
  withQuorum = peers
  ports.uplinkChanged()
  expect(await isServed(client)).toBe(stays)
})
