import { afterAll, expect, test } from 'bun:test'
import HyperDHT from 'hyperdht'
import { until } from '../../../test/lab/until.ts'
import { silentLogger } from '../../logger/logger.ts'
import type { UDX } from '../../udx/udx.ts'
import { DhtNode } from '../dht-node.ts'
import { SwarmNode } from '../swarm-node.ts'

const port = 20_000 + (process.pid % 2000) * 16
const hostAt = (number: number) => `127.0.47.${number}`
const nodes = new Map<string, DhtNode>()
const nothing = () => {}
const swarmNode = new SwarmNode(
  {
    keyPair: HyperDHT.keyPair(),
    bootstrap: [],
    dht: { hosts: [`${hostAt(1)}:${port}`] },
    host: '127.0.0.1',
    isBrief: true,
    log: silentLogger,
  },
  {
    isAllowed: () => true,
    hasRoom: () => true,
    accept: nothing,
    peerEndpoints: () => [],
    remoteHosts: () => [],
    found: nothing,
    moved: nothing,
    changed: nothing,
  },
)
afterAll(() => Promise.all([swarmNode.close(), stopDht()]))

/** The bootstrap node, and seven nodes from this number on. */
async function startDht(first: number): Promise<void> {
  for (const host of [1, ...[0, 1, 2, 3, 4, 5, 6].map((index) => first + index)].map(hostAt)) {
    nodes.set(host, DhtNode.bootstrapper(port, host, { host, bootstrap: [{ host: hostAt(1), port }] }))
    await nodes.get(host)!.fullyBootstrapped()
  }
}

async function stopDht(): Promise<void> {
  for (const node of nodes.values()) await node.destroy({ force: true })
  nodes.clear()
}

test('a node recovers from a start without the DHT, from a lost home, and from the loss of all nodes', async () => {
  await swarmNode.start()
  const { node, announcer } = await swarmNode.opened
  const { udx } = node as unknown as { udx: UDX }
  const packets = () => udx.packetsTransmitted + udx.packetsReceived
  const bytes = () => udx.bytesTransmitted + udx.bytesReceived + 42 * packets()
  const homes = () => announcer.relays.map(({ relayAddress }) => relayAddress.host)
  const hasHomes = () => homes().filter((host) => nodes.has(host)).length === 2
  await node.fullyBootstrapped()
  await startDht(10)
  await until('the first homes', hasHomes, 40_000)

  const lost = homes()[0]!
  await nodes.get(lost)!.destroy({ force: true })
  nodes.delete(lost)
  let before = bytes()
  await until('another home', hasHomes, 70_000)
  expect(bytes() - before).toBeLessThan(3000)

  await stopDht()
  await until('the table is empty', () => homes().length + node.toArray({ limit: 1 }).length === 0, 120_000)
  await Bun.sleep(25_000)
  before = bytes()
  await Bun.sleep(90_000)
  expect((bytes() - before) * (86_400 / 90)).toBeLessThan(2e6)
  await startDht(20)
  await until('homes in the new DHT', hasHomes, 40_000)
}, 480_000)
