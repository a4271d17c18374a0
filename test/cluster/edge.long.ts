/** Two public peers, and one peer and three edge nodes behind NAT. It prints the idle traffic. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { copyFile } from 'node:fs/promises'
import { runWebPods, secretOf, untilReached } from '../lab/edge/workload.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { checksumOf, UpgradeScene } from '../lab/sites/upgrade-scene.ts'
import { readUplinkMeter, resetUplinkMeter } from '../lab/sites/uplink-meter.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(900_000)
let lab: Lab
let hub: Server
/** `till` is beside the full peer `shop`. `kiosk` is alone, and so is `van`, whose UDP is blocked. */
let [shop, office, till, kiosk, van] = [] as unknown as [Server, Server, Server, Server, Server]
const routers = new Map<Server, Host>()

const uplinkOf = async (edge: Server) => (await edge.status())?.edge
const readyCondition = (admin: Server, field: string, ...nodes: string[]) =>
  admin.kubectl(['get', 'node', ...nodes, '-o', `jsonpath={..conditions[?(@.type=="Ready")].${field}}`])

beforeAll(async () => {
  lab = await Lab.forTest('edges')
  const equipment = { images: ['busybox'] }
  const site = async (name: string, number: number) => {
    const { server, router } = await lab.siteServer(name, number, 'plain', equipment)
    await (await lab.segment()).expireUdpMappings(router, 30)
    routers.set(server, router)
    return server
  }
  hub = await lab.publicServer('hub', 1, equipment)
  office = await lab.publicServer('office', 2, equipment)
  ;[shop, kiosk, van] = [await site('shop', 3), await site('kiosk', 4), await site('van', 5)]
  till = await lab.networkServer('till', routers.get(shop)!, 3, 3, equipment)
  await (await lab.segment()).blockUdp(routers.get(van)!)
  await hub.up()
  for (const server of [office, shop, till, kiosk, van]) {
    await server.start(['--join', await hub.token(...([office, shop].includes(server) ? [] : ['--edge']))])
    await server.ready()
    await copyFile(hub.kubeconfig, server.kubeconfig)
  }
  await runWebPods(hub, 'shop', 'till', 'kiosk', 'van')
  await untilEqual('three voters', async () => (await hub.status())?.quorum?.voters.length, 3)
})
afterAll(() => lab.close())

test('an idle edge node uses little traffic', async () => {
  // A link stays open for two minutes after its last use.
  await Bun.sleep(140_000)
  for (const router of routers.values()) await resetUplinkMeter(router)
  await Bun.sleep(60_000)
  for (const [server, router] of routers) {
    const { bytes, flows } = await readUplinkMeter(router)
    const memory = /RssAnon.*/.exec(await Bun.file(`/proc/${server.pid}/status`).text())?.[0]
    console.log(
      `${server.name}: ${((bytes * 1440) / 1e6).toFixed(1)} MB per day, ${memory}`,
      JSON.stringify([...flows]),
    )
    if (server === kiosk) expect(bytes * 1440).toBeLessThan(5e6)
  }
})

test('all pods reach each other, and an edge node uses the peer and the site beside it', async () => {
  const names = ['shop', 'till', 'kiosk', 'van']
  for (const from of names) for (const to of names) if (from !== to) await untilReached(till, from, to)
  expect(await uplinkOf(till)).toEqual({ uplink: 'shop', hasQuorum: true })
  expect(await hub.kubectl(['get', 'nodes', '-l', 'topology.kubernetes.io/zone=site-shop'])).toContain('till')
  for (const peer of [hub, office])
    await untilEqual('no node is avoided', async () => (await peer.status())?.avoidedNodes ?? [], [], 10_000)
})

test('edge nodes stay Ready when an uplink dies, and when the leader dies', async () => {
  const since = () => readyCondition(kiosk, 'lastTransitionTime', 'till', 'kiosk', 'van')
  const before = await since()
  const uplink = (await uplinkOf(kiosk))!.uplink
  // One death covers both cases if the uplink leads.
  for (const name of new Set([(await hub.status())!.quorum!.leader, uplink])) {
    const dead = [hub, office, shop].find((server) => server.name === name)!
    await dead.end('SIGKILL')
    const hasMoved = async () =>
      (await Promise.all([till, kiosk, van].map(uplinkOf))).every((one) => one?.hasQuorum && one.uplink !== name)
    await until('other uplinks', hasMoved)
    await Bun.sleep(60_000)
    expect(await since()).toBe(before)
    await dead.start()
    await dead.ready()
  }
})

test("a cut-off site's peer and edge node keep serving each other's Services", async () => {
  await hub.kubectl(['label', 'namespace', 'default', 'skein.local/autonomy=site'])
  const addressOf = (name: string) => hub.kubectl(['get', 'service', name, '-o', 'jsonpath={.spec.clusterIP}'])
  const addresses = { till: await addressOf('till'), shop: await addressOf('shop') }
  await untilReached(shop, 'till', 'shop')
  await routers.get(shop)!.output(['ip', 'link', 'set', 'wan', 'down'])
  await untilEqual('till is not Ready', () => readyCondition(hub, 'status', 'till').catch(String), 'Unknown')
  await until('the peers warn', async () => JSON.stringify(await hub.status()).includes('edge-silent'))
  await till.powerOff()
  await till.start()
  for (const [from, to] of [
    [till, 'till'],
    [till, 'shop'],
    [shop, 'till'],
  ] as const) {
    const request = async () => (await from.host.run(['curl', '-s', '--noproxy', '*', '-m', '1', addresses[to]])).stdout
    await untilEqual(`${from.name} reaches ${to} after the reboot`, request, secretOf(to))
  }
  await routers.get(shop)!.output(['ip', 'link', 'set', 'wan', 'up'])
  await untilReached(hub, 'kiosk', 'till')
})

test('an upgrade reaches the edge nodes', async () => {
  const scene = new UpgradeScene({ servers: [hub, office, shop, till, kiosk, van] })
  await scene.trust()
  const [release, containers] = [await scene.release('next'), await scene.containerIds()]
  await scene.start(release)
  await scene.until('Upgraded')
  expect([await scene.checksums(), await scene.containerIds()]).toEqual([[await checksumOf(release)], containers])
})
