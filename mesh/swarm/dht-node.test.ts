import { expect, spyOn, test } from 'bun:test'
import { DhtNode } from './dht-node.ts'
import { serverSocketOf } from './internals/dht-rpc.ts'

test('a node that is named again is known once', async () => {
  const host = '127.0.0.1'
  const node = new DhtNode({ host, port: [0, 0], bootstrap: [] })
  const other = new DhtNode({ host, port: [0, 0], bootstrap: [] })
  await Promise.all([node.fullyBootstrapped(), other.fullyBootstrapped()])
  const address = { host, port: serverSocketOf(other).address().port }
  for (let count = 0; count < 3; count++) node.addNode(address)
  const known = node.toArray({ limit: 10 })
  await Promise.all([node.destroy({ force: true }), other.destroy({ force: true })])
  expect(known).toEqual([address])
})

test('a home with a backlog drops new dials, serves those under way, and then takes the repeated ones', async () => {
  const host = '127.0.0.1'
  const home = new DhtNode({ host, port: [0, 0], bootstrap: [] })
  const client = new DhtNode({ host, port: [0, 0], bootstrap: [] })
  try {
    await Promise.all([home.fullyBootstrapped(), client.fullyBootstrapped()])
    const address = { host, port: serverSocketOf(home).address().port }
    const routed = spyOn((home as unknown as { _router: { onpeerhandshake(): void } })._router, 'onpeerhandshake')
    const warnings: unknown[] = []
    home.log = { ...home.log, warn: (_, fields) => warnings.push(fields) }
    const [fromClient, fromServer] = [0, 1]
    const handshake = (mode: number) => {
      const request = { command: 0, target: Buffer.alloc(32), value: Buffer.of(0, mode, 1, 0) }
      return client.request(request, address)
    }
    await handshake(fromClient)
    // The kernel turns timestamps on in the background, and has no event for that.
    await Bun.sleep(200)
    routed.mockClear()

    const dials = [handshake(fromClient), handshake(fromClient)]
    handshake(fromServer).catch(() => {})
    const pings = Array.from({ length: 40 }, () => client.ping(address))
    Bun.sleepSync(400)
    await Promise.all([...dials, ...pings])
    const modes = (routed.mock.calls as unknown as [{ value: Buffer }][]).map(([{ value }]) => value[1])
    expect([...new Set(modes)]).toEqual([fromServer, fromClient])
    expect(warnings).toEqual([{ droppedSinceStart: 1 }])
  } finally {
    await Promise.all([home.destroy({ force: true }), client.destroy({ force: true })])
  }
}, 30_000)
