/** A public hub and two sites behind NAT, each with its own BIND. The hub runs the last release. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { copyFileSync, rmSync } from 'node:fs'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until, untilEqual } from '../lab/until.ts'
import { type Avahi, type Bind, NameServers } from './name-servers.ts'

const timeoutMs = 600_000
const lastRelease = await releaseExecutable()
let cluster: SiteCluster
let servers: NameServers
let hub: Server
let first: Server
let second: Server
let lone: Server
let shop: Bind
let depot: Bind
let laptop: Avahi

beforeAll(async () => {
  servers = await NameServers.unpack()
  cluster = await SiteCluster.open('dns', {
    nodes: 4,
    publicMembers: 1,
    perSite: 2,
    siteNames: ['shop', 'depot'],
    images: [],
  })
  ;[hub, first, second, lone] = cluster.servers as [Server, Server, Server, Server]
  rmSync(hub.executable)
  copyFileSync(lastRelease, hub.executable)
  await cluster.start()
  const { uplink, number } = cluster.siteOf(first)
  shop = await servers.bind(uplink)
  depot = await servers.bind(cluster.siteOf(lone).uplink)
  laptop = await servers.avahi(
    await (await cluster.lab.segment()).networkHost('laptop', uplink, number, 9),
    'laptop',
    4,
  )
  await ingress('web', 'web.shop.test', 'web.local')
}, timeoutMs)

afterAll(async () => {
  await servers?.close()
  await cluster?.close()
}, timeoutMs)

const ingress = (name: string, ...hosts: string[]) =>
  hub.kubectl(['create', 'ingress', name, ...hosts.map((host) => `--rule=${host}/*=web:80`)])
const resolves = (bind: Bind, name: string, value: string) =>
  untilEqual(name, () => bind.lookUp(`${name}.shop.test`), value)
const inShop = '192.168.2.2 192.168.2.3'

test(
  'each site gets its own addresses',
  async () => {
    for (const [site, server] of Object.entries({ shop: '192.168.2.1', depot: '192.168.3.1' }))
      await lone.ask('dns', 'add', 'shop.test', '--site', site, '--server', server, '--key-file', servers.keyFile)
    await lone.ask('dns', 'add', 'local')
    await resolves(shop, 'web', inShop)
    await resolves(depot, 'web', '192.168.3.2')
    await until('Avahi resolves', async () => (await laptop.resolve('web.local')).startsWith('192.168.2.'))
    await ingress('new', 'new.shop.test', 'new.local')
    await resolves(shop, 'new', inShop)
    await until('Avahi resolves', async () => (await laptop.resolve('new.local')) !== '')
    await hub.kubectl(['delete', 'ingress', 'new'])
    await resolves(shop, 'new', '')
    // Shorter than the TTL, so only a goodbye can do it.
    await untilEqual('Avahi forgets the name', () => laptop.resolve('new.local'), '', 60_000)
    await ingress('many', ...Array.from({ length: 400 }, (_, index) => `h${index}.shop.test`))
    await resolves(shop, 'h399', inShop)
  },
  timeoutMs,
)

test(
  'a node that restarts in a cut-off site repairs records, and deletes none until the line returns',
  async () => {
    const { uplink } = cluster.siteOf(lone)
    const marker = await depot.lookUp('a-web.shop.test', 'TXT')
    await uplink.output([
      'nft',
      'add table ip cut; add chain ip cut line { type filter hook forward priority 0; policy drop; }',
    ])
    await lone.end('SIGKILL')
    await depot.update(
      'update delete web.shop.test A',
      'update add unknown.shop.test 60 A 192.168.3.2',
      `update add a-unknown.shop.test 60 TXT ${marker}`,
    )
    await lone.start()
    await resolves(depot, 'web', '192.168.3.2')
    await Bun.sleep(15_000)
    expect(await depot.lookUp('unknown.shop.test')).toBe('192.168.3.2')
    await uplink.output(['nft', 'delete table ip cut'])
    await resolves(depot, 'unknown', '')
  },
  timeoutMs,
)

test(
  'another node of the site takes over',
  async () => {
    const { zones } = JSON.parse(await first.ask('dns', 'list', '--output', 'json')) as { zones: { node?: string }[] }
    const [active, standby] = zones.some(({ node }) => node === first.name) ? [first, second] : [second, first]
    await cluster.unplug(active)
    await shop.update('update delete web.shop.test A')
    await until('the record is back', async () => (await shop.lookUp('web.shop.test')) !== '')
    await resolves(shop, 'web', standby === first ? '192.168.2.2' : '192.168.2.3')
  },
  timeoutMs,
)

test(
  'removing the zone local says goodbye',
  async () => {
    await ingress('last', 'last.local')
    await until('the other node responds', async () => (await laptop.resolve('last.local')) !== '')
    await lone.ask('dns', 'remove', 'local')
    await untilEqual('Avahi forgets the name', () => laptop.resolve('last.local'), '', 60_000)
  },
  timeoutMs,
)
