import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import { deployEverywhere, exitCodeOf, nodeOf, probedOn, startAnew, untilAllReach, wipe } from '../lab/pod-paths.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

const flags = ['--dht', 'none']

/** On one network, so that they reach each other by routes. */
async function threeServers(lab: Lab): Promise<[Server, Server, Server]> {
  const { router } = await (await lab.segment()).network('shop', 7, 'plain')
  const add = (number: number) => lab.networkServer(`s${number}`, router, 7, number + 1, { flags, images: [] })
  return [await add(1), await add(2), await add(3)]
}

async function joinAll(first: Server, others: readonly Server[]): Promise<void> {
  for (const server of others) await startAnew(server, '--join', await first.token())
}

/** s2 leaves, s3 joins and gets its number, s2 joins again. */
async function leaveAndRejoin([s1, s2, s3]: readonly [Server, Server, Server]): Promise<void> {
  await s1.ask('node', 'remove', 's2')
  await s2.ended()
  await wipe(s2)
  await joinAll(s1, [s3, s2])
}

describe('pods reach each other when member numbers change', () => {
  let lab: Lab
  let servers: [Server, Server, Server]
  const whole = async (...ranges: string[]) => {
    await untilAllReach(servers)
    for (const server of servers) {
      const others = servers.filter((other) => other !== server).map(({ name }) => [name, 'ok'])
      await untilEqual('the probes', () => probedOn(server), Object.fromEntries(others))
      await until(`${server.name} is healthy`, async () => (await exitCodeOf(server, 'status', '--strict')) === 0)
    }
    const nodes = await Promise.all(servers.map((server) => nodeOf(server)))
    expect(nodes.map(({ spec }) => spec!.podCIDR)).toEqual(ranges.map((number) => `10.42.${number}.0/24`))
  }

  beforeAll(async () => {
    lab = await Lab.forTest('ranges')
    servers = await threeServers(lab)
    await startAnew(servers[0])
    await joinAll(servers[0], [servers[1]])
    await deployEverywhere(servers[0])
    await untilAllReach(servers.slice(0, 2))
  }, 600_000)

  afterAll(() => lab.close(), 300_000)

  test('s2 leaves, s3 joins, s2 joins', async () => {
    await leaveAndRejoin(servers)
    await whole('0', '2', '1')
  }, 600_000)

  test('a restore on s1, which gives up the other members', async () => {
    const [s1, ...others] = servers
    const snapshot = join(s1.directory, 'snapshot')
    await s1.ask('backup', 'save', snapshot, '--plain')
    await Promise.all(servers.map(wipe))
    await s1.ask('backup', 'restore', snapshot, '--name', s1.name)
    await startAnew(s1)
    for (const { name } of others) await s1.ask('node', 'remove', name, '--force')
    await joinAll(s1, others)
    await whole('0', '1', '2')
  }, 600_000)

  test('skein recover on s2, after which s1 and s3 join in the other order and keep their ranges', async () => {
    const [s1, s2, s3] = servers
    await until('three voters', async () => (await s2.status())?.quorum?.voters.length === 3, 300_000)
    for (const server of [s1, s3]) await server.end('SIGKILL')
    await Promise.all([s1, s3].map(wipe))
    await until('no quorum', async () => (await s2.status())?.quorum?.hasQuorum === false)
    expect([await exitCodeOf(s2, 'status'), await exitCodeOf(s2, 'status', '--strict')]).toEqual([0, 1])
    await until(
      'the order is taken',
      async () => (await exitCodeOf(s2, 'recover', '--from-this-node', '--cluster-name', 'skein')) === 0,
    )
    await s2.end('SIGTERM')
    await s2.up()
    await joinAll(s2, [s3, s1])
    await whole('0', '1', '2')
  }, 900_000)
})
