import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { containerdPid } from '../lab/process-use.ts'
import type { Server } from '../lab/server.ts'
import { ImageScene, registryHost, tokenRegistryHost } from '../lab/sites/image-scene.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { readUplinkMeter, resetUplinkMeter } from '../lab/sites/uplink-meter.ts'
import { until } from '../lab/until.ts'

let cluster: SiteCluster
let scene: ImageScene
let hub: Server
let first: Server
let second: Server

beforeAll(async () => {
  const flags = ['--eviction-hard', 'none']
  cluster = await SiteCluster.open('images', { nodes: 3, publicMembers: 1, perSite: 2, siteNames: ['shop'], flags })
  scene = new ImageScene(cluster)
  await cluster.start()
  await scene.open()
  ;[hub, first, second] = cluster.servers as [Server, Server, Server]
  const inShop = () => hub.kubectl(['get', 'nodes', '-l', 'skein.local/site=shop', '-o', 'name'])
  await until('the site is known', async () => (await inShop()).trim().split('\n').length === 2)
}, 300_000)

afterAll(async () => {
  await scene?.close()
  await cluster?.close()
}, 120_000)

const app = `${registryHost}/app:1`
const pull = (image: string, ...flags: string[]) =>
  hub.ask('images', 'pull', image, '--pull-secret', 'default/login', ...flags)
const untilListed = (server: Server, image: string) =>
  until('the Node lists the image', async () =>
    (await hub.kubectl(['get', 'node', server.name, '-o', 'json'])).includes(image),
  )

async function uplinkMb(work: () => Promise<unknown>): Promise<number> {
  const { uplink } = cluster.siteOf(first)
  await resetUplinkMeter(uplink)
  await work()
  return (await readUplinkMeter(uplink)).bytes / 1e6
}

function blobsOf(server: Server, sizeMb: number): string[] {
  const directory = join(server.dataDirectory, 'worker/containerd/io.containerd.content.v1.content/blobs/sha256')
  const paths = readdirSync(directory).map((name) => join(directory, name))
  return paths.filter((path) => Math.round((statSync(path, { throwIfNoEntry: false })?.size ?? 0) / 1e6) === sizeMb)
}

test('a site downloads an image once', async () => {
  await scene.push('app:1', 8, 8)
  expect(await uplinkMb(() => pull(app, '--site', 'shop'))).toBeWithin(16, 24)
  expect((await hub.ask('images', 'list', '--all-nodes')).match(/^\S+(?= .*app:1)/gm)).toEqual(['n2', 'n3'])
}, 300_000)

test('commands wait for a containerd that is restarting', async () => {
  for (const command of [
    ['list', '--node', first.name],
    ['add', scene.archive('skein.local/late:1')],
  ]) {
    for (const server of [hub, first]) process.kill(containerdPid(server), 'SIGKILL')
    expect(await hub.ask('images', ...command)).toMatch(/app:1|late:1/)
  }
}, 300_000)

test("a neighbour's damaged layer is fetched from the registry", async () => {
  const image = await scene.push('damaged:1', 4)
  await pull(image, '--node', first.name)
  writeFileSync(blobsOf(first, 4)[0]!, 'damage', { flag: 'r+' })
  await pull(image, '--node', second.name)
  await until('it is reported', async () =>
    (await second.status())!.warnings!.some(({ code }) => code === 'image-copy-damaged'),
  )
  expect(await hub.ask('images', 'remove', image, '--all-nodes')).toMatch(/^n2: removed .*\nn3: removed /)
}, 300_000)

test('Always notices a moved tag, and a pod without the Secret gets no layer', async () => {
  const image = await scene.push('moving:1', 5)
  const before = await scene.run(first, image)
  expect(before).toStartWith('running')
  expect(await scene.run(second, image, { secret: '' })).toContain('no basic auth credentials')
  expect(blobsOf(second, 5)).toEqual([])
  await scene.push('moving:1', 1)
  const after = await scene.run(second, image, { policy: 'Always' })
  expect(after).toStartWith('running')
  expect(after).not.toBe(before)
}, 300_000)

test('an imported image reaches another site once', async () => {
  const image = `${registryHost}/imported:1`
  await hub.ask('images', 'add', scene.archive(image, 12))
  await untilListed(hub, image)
  const run = async (server: Server) => expect(await scene.run(server, image, { secret: '' })).toStartWith('running')
  expect(await uplinkMb(() => Promise.all([first, second].map(run)))).toBeWithin(12, 23)
  // Only the importing node holds the other architecture.
  expect([hub, first].map((server) => blobsOf(server, 7).length)).toEqual([1, 0])
  await hub.ask('images', 'pull', image)
  expect(await hub.ask('images', 'list')).toMatch(/imported:1 .* imported/)
}, 300_000)

test('under a rate limit, a registry with tokens and a CDN serves only pods that have the Secret', async () => {
  await scene.startTokenFront()
  await hub.ask('bandwidth', 'set', 'shop', '--download', '5M')
  const image = (await scene.push('token:1', 3)).replace(registryHost, tokenRegistryHost)
  await pull(image, '--node', first.name)
  expect(await scene.run(first, image, { secret: '' })).toContain('pull access denied')
}, 300_000)

test('an imported image waits for the hours of both sites', async () => {
  const image = `${registryHost}/night:1`
  await hub.ask('images', 'add', scene.archive(image, 1))
  await untilListed(hub, image)
  const setHours = async (site: string, hours: string) => {
    const rules = await hub.ask('bandwidth', 'set', site, '--hours', hours)
    await until('the shop has the hours', async () => (await first.ask('bandwidth', 'list')) === rules)
  }
  const laterDay = new Date(Date.now() + 3 * 86400_000).toUTCString().slice(0, 3)
  await setHours('*', `${laterDay} 03:00-04:00 UTC`)
  expect(await pull(image, '--node', first.name)).toContain('queued')
  expect(await hub.ask('images', 'remove', image, '--site', 'shop')).toContain('cancelled')
  await setHours('shop', 'always')
  expect(await pull(image, '--node', first.name).catch(String)).toContain('its site is outside its hours')
  expect(await pull(image, '--node', first.name, '--now')).toContain('pulled')
}, 300_000)

test('during an outage, a private image comes from another site only for its Secret', async () => {
  await untilListed(first, app)
  await scene.stopRegistry()
  const login = [`--docker-server=${registryHost}`, '--docker-username=eve', '--docker-password=wrong']
  await hub.kubectl(['create', 'secret', 'docker-registry', 'wrong', ...login])
  expect(await scene.run(hub, app, { secret: 'wrong' })).toContain('connection refused')
  expect(blobsOf(hub, 8)).toEqual([])
  const running = await scene.run(hub, app, { policy: 'Always' })
  expect(running).toStartWith('running')
  const fallback = /may be outdated, because the registry failed: .*connection refused/
  expect(await pull(app).catch(String)).toMatch(fallback)
  await until('an event names the fallback', async () => fallback.test(await hub.kubectl(['get', 'events'])))
  const byDigest = /\S+\/app@sha256:\w+/.exec(await hub.kubectl(['get', 'node', first.name, '-o', 'yaml']))![0]
  for (const image of [app, byDigest])
    expect(await scene.run(hub, image, { secret: '' })).toContain('connection refused')
}, 300_000)

test('during an outage, a Secret with a renewed password still opens the local image', async () => {
  const auths = { [registryHost]: { username: 'renewed', password: 'renewed' } }
  const patch = { stringData: { '.dockerconfigjson': JSON.stringify({ auths }) } }
  await hub.kubectl(['patch', 'secret', 'login', '-p', JSON.stringify(patch)])
  expect(await scene.run(hub, app, { policy: 'Always' })).toStartWith('running')
  expect(await scene.run(hub, app, { policy: 'Always', secret: 'wrong' })).toContain('connection refused')
}, 300_000)
