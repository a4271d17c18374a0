import { afterAll, beforeAll, expect, test } from 'bun:test'
import type { PortMappingStatus } from '../../agent/feature/network/port-mapping/index.ts'
import type { NodeTransport } from '../../agent/network/rpc.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import { Miniupnpd } from '../lab/miniupnpd.ts'
import { deployEverywhere, untilAllReach } from '../lab/pod-paths.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

// Both routers choose ports at random, so no hole can be punched. Only the shop's router maps ports.
let lab: Lab
let office: Server
let shop: Server
let router: Host
let daemon: Miniupnpd
const flags = ['--rendezvous', '51.10.0.10:49737', '--dht', 'none']
const timeoutMs = 400_000

/** Like ufw's default. */
const hostFirewall = `
table inet filter {
  chain input {
    type filter hook input priority filter; policy drop;
    iifname "lo" accept
    ct state established,related accept
  }
}
`

beforeAll(async () => {
  lab = await Lab.forTest('portmap')
  await lab.rendezvous('meet', 10, 49737)
  const equipment = { flags, images: ['busybox'] }
  office = (await lab.siteServer('office', 1, 'random', equipment)).server
  ;({ server: shop, router } = await lab.siteServer('shop', 2, 'random', equipment))
  await shop.host.output(['nft', '-f', '-'], { stdin: hostFirewall })
  daemon = await Miniupnpd.install(router)
  await daemon.restart({ protocol: 'all' })
  await office.up()
}, timeoutMs)

afterAll(async () => {
  await daemon?.remove()
  await lab?.close()
}, timeoutMs)

const mappingOf = async (server: Server): Promise<PortMappingStatus | undefined> =>
  (await server.status().catch(() => undefined))?.portMapping

async function untilState(server: Server, state: PortMappingStatus['state']): Promise<PortMappingStatus> {
  await untilEqual(`port mapping on ${server.name}`, async () => (await mappingOf(server))?.state, state)
  return (await mappingOf(server))!
}

async function officeLink(): Promise<{ way?: string; via?: string }> {
  const { way, via } = (await office.status())?.links?.find(({ node }) => node === 'shop') ?? {}
  return { way, via }
}

async function untilDirect(): Promise<void> {
  const { endpoint } = await untilState(shop, 'mapped')
  await untilEqual('the link is direct', officeLink, { way: 'udp', via: endpoint }, 200_000)
}

test(
  'a cluster with a token asks its routers, and a disabled one does not',
  async () => {
    await untilState(office, 'unneeded')
    const token = await office.token()
    expect(await untilState(office, 'unsupported')).toMatchObject({ gateway: '192.168.1.1' })
    await office.ask('port-mapping', 'disable')
    await shop.up(['--join', token])
    expect(await untilState(shop, 'off')).toMatchObject({ disabledBy: 'cluster' })
    expect(await daemon.log()).not.toContain('192.168.2.2')
    expect(await officeLink()).toMatchObject({ way: 'relayed' })
  },
  timeoutMs,
)

test(
  'one mapping makes the link direct',
  async () => {
    await office.ask('port-mapping', 'enable')
    await untilDirect()
    expect(await daemon.mappings()).toEqual([expect.stringMatching(/ 192\.168\.2\.2:6448$/)])
    expect(await shop.ask('port-mapping', 'status')).toContain('the router 192.168.2.1 forwards 51.10.0.2:')
  },
  timeoutMs,
)

test(
  'pod traffic takes the tunnel through the mapping',
  async () => {
    await deployEverywhere(office)
    await untilAllReach([office, shop])
    const way = async () => {
      const { stdout } = await office.skein(['network', '--output', 'json', '--data-dir', office.dataDirectory])
      const [{ way, isWorking }] = JSON.parse(stdout) as [NodeTransport]
      return { way, isWorking }
    }
    await untilEqual('the way to the shop', way, { way: 'tunnel', isWorking: true })
  },
  timeoutMs,
)

test(
  'the mapping and the direct link return after the router reboots with another address',
  async () => {
    await daemon.stop()
    await (await lab.segment()).restartRouter(router, 22)
    await daemon.restart({ protocol: 'UPnP' })
    await until(
      'the new address is mapped',
      async () => !!(await mappingOf(shop))?.endpoint?.startsWith('51.10.0.22:'),
      200_000,
    )
    await untilDirect()
  },
  timeoutMs,
)

test(
  'an edge node behind the same router gets its own port, also when it starts without a peer',
  async () => {
    const till = await lab.networkServer('till', router, 2, 3, { flags, images: [] })
    await till.start(['--join', await office.token('--edge')])
    await till.ready()
    await untilState(till, 'mapped')
    expect(await daemon.mappings()).toHaveLength(2)
    await Promise.all([till, shop, office].map((server) => server.end('SIGTERM')))
    expect(await daemon.mappings()).toEqual([])
    await till.start()
    await untilState(till, 'mapped')
    await till.end('SIGTERM')
  },
  timeoutMs,
)

test(
  'a node that starts without quorum maps its port, unless its owner forbids that',
  async () => {
    await shop.start()
    await untilState(shop, 'mapped')
    expect((await shop.status())?.quorum?.hasQuorum).toBeFalsy()
    await shop.end('SIGTERM')
    await shop.start(['--disable-port-mapping'])
    expect(await untilState(shop, 'off')).toMatchObject({ disabledBy: 'node' })
    expect(await daemon.mappings()).toEqual([])
  },
  timeoutMs,
)
