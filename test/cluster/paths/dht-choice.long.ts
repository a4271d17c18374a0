/** Only the first server is given `--dht`. All sites are behind NAT, so nothing connects without that DHT. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parseToken } from '../../../mesh/identity/token.ts'
import { InternetCluster, linkOf } from '../../lab/internet-cluster.ts'
import { Laptop } from '../../lab/laptop.ts'
import { untilStatus } from '../../lab/locked-site.ts'
import type { Server } from '../../lab/server.ts'
import { until, untilEqual } from '../../lab/until.ts'

setDefaultTimeout(400_000)

let cluster: InternetCluster
let [office, shop, till, spare] = [] as unknown as [Server, Server, Server, Server]
const fileOf = (name: string) => join(office.directory, name)
const keyFlags = () => ['--recovery-key-file', fileOf('recovery-key')]
const storedDht = async ({ dataDirectory }: Server) => (await Bun.file(`${dataDirectory}/identity/dht`).text()).trim()
const untilLinked = (from: Server, to: Server) =>
  untilEqual(
    `the link from ${from.name} to ${to.name}`,
    async () => (await linkOf(from, to).catch(() => {}))?.way,
    'udp',
    200_000,
  )

beforeAll(async () => {
  cluster = await InternetCluster.open('choice')
  for (let count = 0; count < 4; count++) await cluster.add('plain', { images: [] })
  ;[office, shop, till, spare] = cluster.servers as [Server, Server, Server, Server]
  await cluster.create(...keyFlags())
  await shop.up(['--join', await office.token()])
})
afterAll(() => cluster?.lab.close())

test('after a key rotation, a node that has joined passes the choice on to an edge node', async () => {
  await office.ask('keys', 'rotate')
  await office.ask('keys', 'retire')
  await till.start(['--join', await shop.token('--edge')])
  await till.ready()
  await till.end('SIGTERM')
  expect(await storedDht(till)).toBe(cluster.dht.bootstrap)
  await till.start()
  await untilStatus(till, 'its uplink is')
})

test('a laptop finds the cluster', async () => {
  const { host } = await cluster.segment.internetSite('laptop', 9, 'plain')
  const laptop = await Laptop.open(host, fileOf('laptop'), '192.168.9.1')
  await shop.ask('connect', 'add', 'alice', '--out', fileOf('alice.kubeconfig'))
  const { events } = await laptop.connect(fileOf('alice.kubeconfig')).finally(() => laptop.close())
  expect(events).toContainEqual(expect.objectContaining({ event: 'connected', path: 'udp' }))
})

test('a new server keeps the choice of a snapshot, and the former members find it', async () => {
  await office.ask('backup', 'save', fileOf('snapshot'))
  await office.powerOff()
  await spare.ask('backup', 'restore', fileOf('snapshot'), ...keyFlags(), '--name', spare.name)
  expect(await storedDht(spare)).toBe(cluster.dht.bootstrap)
  await spare.up()
  expect(parseToken(await spare.token()).dht).toBe(cluster.dht.bootstrap)
  await untilStatus(spare, 'it asks to rejoin')
  await spare.ask('node', 'admit', till.name, ...keyFlags())
  await untilLinked(till, spare)
})

test("a node rejoins with a token, although it has the restored node's private address too", async () => {
  await shop.host.output(['ip', 'addr', 'add', '192.168.4.2/32', 'dev', 'eth0'])
  const { uplink } = cluster.sites[1]!
  const token = await spare.token()
  // While the line is down, only the node itself would respond.
  await uplink.output(['ip', 'link', 'set', 'wan', 'down'])
  expect(await shop.ask('node', 'rejoin', token).catch(String)).toContain('no DHT node responds')
  await uplink.output(['ip', 'link', 'set', 'wan', 'up'])
  await shop.ask('node', 'rejoin', token)
  await until('it has set its state aside', () => existsSync(join(shop.dataDirectory, 'view/before')))
  await untilLinked(shop, spare)
})
