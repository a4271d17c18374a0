/** Two servers on one LAN behind NAT, with default settings. The lab's DHT takes the place of the public one. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { Host } from '../../lab/host.ts'
import { InternetCluster, linkOf } from '../../lab/internet-cluster.ts'
import { Miniupnpd } from '../../lab/miniupnpd.ts'
import type { Server } from '../../lab/server.ts'
import { until, untilEqual } from '../../lab/until.ts'

setDefaultTimeout(600_000)

let cluster: InternetCluster
let [first, second, remote] = [] as unknown as [Server, Server, Server]
let [router, remoteRouter] = [] as unknown as [Host, Host]
let daemon: Miniupnpd

const untilHidden = (server: Server): Promise<unknown> =>
  untilEqual(server.name, async () => (await server.status())?.portMapping?.state, 'unneeded', 200_000)

/** Longer than the interval of the keepalives that a node in the DHT sends. */
async function expectSilence(): Promise<void> {
  const sentToDht = await cluster.dht.countPackets(router)
  await Bun.sleep(27_000)
  expect([await sentToDht(), await daemon.mappings()]).toEqual([0, []])
}

beforeAll(async () => {
  cluster = await InternetCluster.open('lan')
  cluster.dht.replacePublicDht()
  ;({ server: first, uplink: router } = await cluster.add('plain', { images: [] }))
  ;({ server: remote, uplink: remoteRouter } = await cluster.add('port-changing', { images: [] }))
  // A bridge otherwise takes the lowest address of its ports, so unplugging a server could make it look like another router.
  await router.output(['ip', 'link', 'set', 'lan', 'address', '02:00:00:00:01:01'])
  second = await cluster.lab.networkServer('second', router, 1, 3, { images: [] })
  daemon = await Miniupnpd.install(router)
  await daemon.restart({ protocol: 'all' })
  await first.up()
  await second.up(['--join', await first.token()])
})

afterAll(async () => {
  await daemon?.remove()
  await cluster?.lab.close()
})

test('once its token is used up, the cluster leaves the DHT and the router alone', async () => {
  await Promise.all([first, second].map(untilHidden))
  // The nodes withdraw their records.
  await Bun.sleep(3000)
  await expectSilence()
})

test('a new token lets a server join from behind another NAT, and the local link is not touched', async () => {
  const before = await linkOf(first, second)
  await second.pack([remote])
  await until('both have a port', async () => (await daemon.mappings()).length === 2)
  await remote.up()
  expect(await linkOf(first, second)).toMatchObject({ way: 'udp', wayChanges: before!.wayChanges })
  const [{ id }] = JSON.parse(await first.ask('token', 'list', '--output', 'json')).filter(
    ({ fault }: { fault: string }) => fault === '',
  )
  await first.ask('token', 'remove', id)
  await first.ask('node', 'remove', remote.name, '--force')
  await Promise.all([first, second].map(untilHidden))
})

test('after a power cut the cluster stays hidden, until a server that was moved meanwhile needs to find it', async () => {
  await Promise.all([first, second].map((server) => server.powerOff()))
  await router.output(['ip', 'link', 'set', 'host3', 'netns', remoteRouter.name])
  await remoteRouter.output(['ip', 'link', 'set', 'host3', 'master', 'lan', 'up'])
  await (await cluster.lab.segment()).readdress(second.host, 2, 3)
  await Promise.all([first, second].map((server) => server.start()))
  await expectSilence()
  await untilEqual('the link', async () => (await linkOf(first, second))?.way, 'udp', 400_000)
})
