/** Measures image transfers at a site's router. The site's first node runs the last release. MEGABYTES is the size of the large images. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { copyFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Host } from '../lab/host.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { ImageScene, registryHost } from '../lab/sites/image-scene.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { readUplinkMeter, resetUplinkMeter } from '../lab/sites/uplink-meter.ts'
import { until } from '../lab/until.ts'

const older = await releaseExecutable()
const sizeMb = Number(process.env.MEGABYTES ?? 150)
let cluster: SiteCluster
let scene: ImageScene
let router: Host
/** Takes no part in sharing. */
let outsider: Server
let shop: [Server, Server, Server]
let remote: Server

beforeAll(async () => {
  const flags = ['--eviction-hard', 'none']
  cluster = await SiteCluster.open('big-images', {
    nodes: 5,
    perSite: 4,
    siteNames: ['shop', 'office'],
    flags,
  })
  scene = new ImageScene(cluster)
  outsider = cluster.servers[0]!
  shop = cluster.servers.slice(1, 4) as typeof shop
  remote = cluster.servers[4]!
  router = cluster.siteOf(outsider).uplink
  rmSync(outsider.executable)
  copyFileSync(older, outsider.executable)
  await Bun.write(join(outsider.configDirectory, 'config.yaml'), 'disable-image-sharing: true\n')
  await cluster.start()
  await scene.open()
}, 600_000)

afterAll(async () => {
  await scene?.close()
  await cluster?.close()
}, 120_000)

const countedMb = async () => (await readUplinkMeter(router)).bytes / 1e6
const untilMb = (mb: number) =>
  until(`${mb} MB have crossed`, () => Bun.sleep(200).then(async () => (await countedMb()) > mb))
const limit = (...flags: string[]) => shop[0].ask('bandwidth', 'set', 'shop', ...flags)
const pull = (server: Server, image: string) => server.ask('images', 'pull', image, '--pull-secret', 'default/login')

async function runInShop(image: string): Promise<void> {
  const pods = await Promise.all(shop.map((server) => scene.createPod(server, image)))
  const phases = () => outsider.kubectl(['get', 'pods', ...pods, '-o', 'jsonpath={.items[*].status.phase}'])
  await until(
    'the pods run',
    () => Bun.sleep(1000).then(async () => (await phases().catch(() => '')) === 'Running Running Running'),
    400_000,
  )
}

test('a large image crosses the uplink once, although the line fails twice', async () => {
  const image = await scene.push('single-layer:1', sizeMb)
  await scene.slowDown('60mbit')
  await resetUplinkMeter(router)
  const running = runInShop(image)
  for (const share of [0.3, 0.66]) {
    await untilMb(share * sizeMb)
    const chain =
      'chain cut { type filter hook forward priority -10; meta l4proto tcp iifname "wan" drop; oifname "wan" meta l4proto tcp reject with tcp reset; oifname "wan" drop; }'
    await router.output(['nft', '-f', '-'], { stdin: `table ip cut {\n${chain}\n}\n` })
    await Bun.sleep(35_000) // Until a keep-alive probe has reset the connection.
    await router.output(['nft', 'delete table ip cut'])
  }
  await running
  console.log(`${sizeMb} MB for three nodes, two cuts: ${await countedMb()} MB at the router`)
  expect(await countedMb()).toBeLessThan(1.1 * sizeMb + 10)
}, 600_000)

test('a large image crosses the uplink once, although the registry and the downloading node are killed', async () => {
  const image = await scene.push('large:1', 0.6 * sizeMb, 0.3 * sizeMb, 0.1 * sizeMb)
  await limit('--download', '5M')
  await resetUplinkMeter(router)
  const running = runInShop(image)
  await untilMb(0.3 * sizeMb)
  await scene.stopRegistry()
  await Bun.sleep(5000)
  await scene.startRegistry()
  await untilMb(0.66 * sizeMb)
  const sockets = await Promise.all(shop.map(({ host }) => host.output(['ss', '-tni', 'dst', registryHost])))
  const downloader = shop[sockets.findIndex((text) => /bytes_received:\d{7}/.test(text))]!
  await downloader.end('SIGKILL')
  await downloader.start()
  await running
  console.log(`${sizeMb} MB for three nodes: ${await countedMb()} MB at the router`)
  expect(await countedMb()).toBeLessThan(1.1 * sizeMb + 10)
}, 600_000)

test.each(['registry', 'site'])(
  'the download limit holds for a remote %s',
  async (source) => {
    const image = source === 'registry' ? await scene.push('paced:1', 6, 6) : `${registryHost}/imported:1`
    if (source === 'site') await remote.ask('images', 'add', scene.archive(image, 6, 6))
    await limit('--download', '1M')
    await resetUplinkMeter(router)
    const running = runInShop(image)
    await untilMb(1)
    const [startMs, startMb] = [performance.now(), await countedMb()]
    await untilMb(11)
    const rateMb = ((await countedMb()) - startMb) / ((performance.now() - startMs) / 1000)
    await running
    expect(rateMb).toBeLessThan(1.2)
  },
  600_000,
)

test("outside the hours a requested pull waits, and a pod's pull does not", async () => {
  const [queued, urgent] = [await scene.push('queued:1', 1), await scene.push('urgent:1', 1)]
  await limit('--hours', `daily ${new Date().getUTCHours() < 12 ? '20:00-21:00' : '08:00-09:00'} UTC`)
  expect(await scene.run(shop[1], urgent)).toStartWith('running')
  expect(await pull(shop[0], urgent)).toContain('pulled')
  expect(await pull(shop[0], queued)).toContain('queued until')
  await limit('--hours', 'always')
  await until('it is pulled', async () => (await shop[0].ask('images', 'list')).includes(queued))
}, 600_000)

test('a mirror works, and so does a node that does not share', async () => {
  const image = await scene.push('mirrored:1', 1)
  const certs = join(shop[0].dataDirectory, 'worker/certs.d')
  const hosts = `[host."https://${registryHost}"]\nca = "${join(certs, registryHost, 'ca.crt')}"\n`
  await Bun.write(join(certs, 'mirrored.test/hosts.toml'), hosts)
  expect(await scene.run(outsider, image)).toStartWith('running')
  expect(await scene.run(shop[0], 'mirrored.test/mirrored:1')).toStartWith('running')
  const listing = await shop[0].ask('images', 'list', '--node', outsider.name).catch(String)
  expect(listing).toContain(image)
}, 600_000)

test('an outage is recognised through the pacing proxy', async () => {
  const image = await scene.push('outage:1', 1)
  await pull(shop[0], image)
  await scene.stopRegistry()
  expect(await scene.run(shop[1], image)).toStartWith('running')
  expect(await scene.run(shop[2], image, { secret: '' })).toContain('ECONNREFUSED')
  expect(await scene.run(outsider, image)).toContain('failed to do request')
}, 600_000)
