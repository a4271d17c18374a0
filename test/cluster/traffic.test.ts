import { afterAll, beforeAll, expect, test } from 'bun:test'
import { type NodeTraffic, type Purpose, sumOf, totalOf } from '../../agent/feature/network/traffic/usage.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { readUplinkMeter, resetUplinkMeter } from '../lab/sites/uplink-meter.ts'
import { images } from '../lab/thin-path.ts'
import { until } from '../lab/until.ts'

let cluster: SiteCluster
let hub: Server
let shop: Server

beforeAll(async () => {
  cluster = await SiteCluster.open('traffic', { nodes: 2, publicMembers: 1, flags: ['--traffic-budget', '5'] })
  await cluster.start()
  ;[hub, shop] = cluster.servers as [Server, Server]
}, 300_000)

afterAll(() => cluster?.close(), 120_000)

const trafficOf = async (server: Server, ...flags: string[]): Promise<NodeTraffic[]> =>
  JSON.parse(await server.ask('network', '--traffic', '--output', 'json', ...flags))

/** Over all days, since midnight may pass during the test. */
async function bytesOf(server: Server): Promise<(purpose?: Purpose) => number> {
  const { days } = (await trafficOf(server))[0]!
  return (purpose) => days.reduce((sum, day) => sum + (purpose ? sumOf(day[purpose]) : totalOf(day)), 0)
}

test("traffic is counted by purpose, and the total agrees with the router's", async () => {
  const { uplink } = cluster.siteOf(shop)
  const run = (name: string, node: Server, image: string, script: string) => {
    const overrides = JSON.stringify({ spec: { nodeName: node.name } })
    return hub.kubectl(['run', name, `--image=${image}`, `--overrides=${overrides}`, '--', 'sh', '-c', script])
  }
  await run('source', hub, images.tools, 'head -c 6000000 /dev/urandom >/tmp/file; httpd -f -p 80 -h /tmp')
  await run('client', shop, images.tools, 'sleep 100000')
  await hub.kubectl(['wait', '--for=condition=Ready', 'pod/source', 'pod/client', '--timeout=150s'])
  const address = await hub.kubectl(['get', 'pod', 'source', '-o', 'jsonpath={.status.podIP}'])
  const before = await bytesOf(shop)
  await resetUplinkMeter(uplink)
  await hub.kubectl([
    'exec',
    'client',
    '--',
    'sh',
    '-c',
    `until wget -q -O /dev/null ${address}/file; do sleep 1; done`,
  ])
  // Nothing listens on this port, so the pull fails after a few packets.
  await run('pull', shop, '51.10.0.1:5000/missing:1', 'true')
  await until('the pull is counted', async () => (await bytesOf(shop))('images') > 0)
  await hub.ask('backup', 'take')
  await until('the copy of the snapshot is counted', async () => (await bytesOf(shop))('backups') > before('backups'))
  const after = await bytesOf(shop)
  const { bytes } = await readUplinkMeter(uplink)
  expect((after() - before()) / bytes).toBeWithin(0.9, 1.1)
  expect(after('pods') - before('pods')).toBeGreaterThan(6e6)
  expect(after('control')).toBeGreaterThan(before('control'))
  expect(after('other') - before('other')).toBeLessThan(0.01 * bytes)
}, 300_000)

test('a snapshot for another site passes through the limit of that site', async () => {
  const mistyped = await hub.skein(['bandwidth', 'set', 'shpo', '--download', '1M', '--data-dir', hub.dataDirectory])
  expect(mistyped.stderr).toContain('there is no site shpo')
  await hub.ask('bandwidth', 'set', '*', '--upload', '1M')
  const upload = async (name: string) => {
    const lines = (await hub.kubectl(['get', '--raw', '/metrics'])).split('\n')
    return Number(lines.find((line) => line.startsWith(`${name}{direction="upload"}`))?.split(' ')[1])
  }
  await until('the limit applies', async () => (await upload('skein_bulk_limit_bytes_per_second')) === 1e6)
  const before = await upload('skein_bulk_bytes_total')
  await hub.ask('backup', 'take')
  await until('the copy is sent', async () => (await upload('skein_bulk_bytes_total')) > before + 10_000)
  expect(await hub.ask('bandwidth', 'remove', '*')).toContain('no site has a limit')
}, 300_000)

test('the counting rules return when another program has removed them', async () => {
  const table = /table (ip \S+-traffic)/.exec(await shop.host.output(['nft', 'list', 'tables']))![1]
  await shop.host.output(['nft', `flush table ${table}`])
  await until('they return', async () =>
    (await shop.host.output(['nft', `list table ${table}`])).includes('counter name'),
  )
}, 300_000)

test('the record survives a restart, other nodes can ask for it, and an exceeded budget is a warning', async () => {
  const before = await bytesOf(shop)
  await shop.end('SIGTERM')
  await shop.powerOff()
  await shop.start()
  await cluster.untilReady()
  expect((await bytesOf(shop))() / before()).toBeWithin(1, 1.5)
  const [asked] = await trafficOf(hub, '--node', shop.name)
  expect(asked).toMatchObject({ node: shop.name, budgetBytes: 5e6 })
  const codes = (await shop.status())!.warnings!.map(({ code }) => code)
  expect(codes.includes('traffic-budget-exceeded')).toBe(totalOf(asked!.days[0]!) > 5e6)
  expect((await hub.skein(['network', '--node', 'nobody', '--data-dir', hub.dataDirectory])).stderr).toContain('nobody')
  console.log(await hub.ask('network', '--all-nodes'))
}, 300_000)
