import { expect, test } from 'bun:test'
import { directPath, InternetCluster, pathOf } from '../../lab/internet-cluster.ts'
import { FamilyPods } from '../../lab/ip-families.ts'
import type { Server } from '../../lab/server.ts'
import { untilEqual } from '../../lab/until.ts'

async function networkCheck(server: Server): Promise<object> {
  const { exitCode, stdout, stderr } = await server.skein([
    'network',
    'check',
    '-o',
    'json',
    '--data-dir',
    server.dataDirectory,
  ])
  if (stdout === '') throw new Error(stderr)
  return { exitCode, ...JSON.parse(stdout) }
}

test('three servers behind NAT join by packed copies through a stock DHT, and their pods use the tunnel', async () => {
  await using cluster = await InternetCluster.open('dht')
  cluster.dht.replacePublicDht()
  const { server: founder, uplink } = await cluster.add('plain')
  const joiners = [(await cluster.add('plain')).server, (await cluster.add('port-changing')).server]
  const { server: blocked } = await cluster.add('udp-blocked')
  const sentToDht = await cluster.dht.countPackets(uplink)
  await founder.up()
  await untilEqual('the port mapping', async () => (await founder.status())?.portMapping?.state, 'unneeded')
  expect(await sentToDht()).toBe(0)
  await founder.pack([...joiners, blocked])
  // No node runs on these two yet.
  const [changing, withoutUdp] = await Promise.all([networkCheck(joiners[1]!), networkCheck(blocked)])
  expect(changing).toMatchObject({ exitCode: 0, udp: 'works', dht: 'works', nat: 'port-changing' })
  expect(withoutUdp).toMatchObject({ exitCode: 1, udp: 'blocked', dht: 'silent', nat: 'unknown' })
  await Promise.all(joiners.map((server) => server.up()))
  expect((await founder.nodeNames()).sort()).toEqual(['s1', 's2', 's3'])
  const running = { exitCode: 0, nat: 'plain', externalHost: '51.10.0.1', portMapping: {}, problems: [] }
  expect(await networkCheck(founder)).toMatchObject(running)
  const servers = [founder, ...joiners]
  const pods = await FamilyPods.deploy(founder, 'web')
  await Promise.all(
    servers.map(async (from, index) => {
      const to = servers[(index + 1) % 3]!
      await untilEqual(`the path from ${from.name} to ${to.name}`, () => pathOf(from, to), directPath)
      await pods.untilReaches(from, to, 'IPv4')
    }),
  )
}, 300_000)
