import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { sessionHeader } from '../../agent/feature/operations/dashboard/model/protocol.ts'
import { containerProcesses } from '../lab/power.ts'
import { DemoTill } from '../lab/sites/demo-till.ts'
import { forwardDashboard } from '../lab/sites/forwarded-dashboard.ts'
import { isServing, Shop } from '../lab/sites/shop.ts'
import { demoShop, playShopDemo } from '../lab/sites/shop-demo.ts'

let shop: Shop
let till: DemoTill
afterAll(() => shop?.close(), 120_000)

/** The application is installed while the shop has one server. The same containers then get their replica, and fail over. */
class EarlyTill extends DemoTill {
  protected override async startSelling(): Promise<void> {
    const { office, servers } = shop
    const moveSecondTo = (site: string) =>
      office.kubectl(['label', '--overwrite', 'node', servers[1]!.name, `skein.local/site=${site}`])
    const warnings = async () => `${(await office.status())!.remarks}`
    await moveSecondTo('depot')
    await office.kubectl(['label', '--overwrite', 'node', servers[0]!.name, 'skein.local/site=shop'])
    await shop.until('the site exists', async () => Boolean(await office.kubectl(['get', 'site', 'shop'])))
    await super.startSelling()
    const containers = await this.containers(office)
    expect((await this.volume(office)).copies).toEqual([])
    expect(await warnings()).not.toContain('PVC')

    await moveSecondTo('shop')
    await shop.untilPaired('cluster')
    await this.untilMirrorCurrent()
    expect(await this.containers(office)).toEqual(expect.arrayContaining(containers))
  }
}

test("a cut-off shop sells again after the database's server has lost power, and has every confirmed order", async () => {
  // The flag --site would overrule the labels that EarlyTill sets.
  shop = await Shop.open('protected', { ...demoShop, siteNames: [] })
  till = new EarlyTill(shop)
  try {
    const { figures } = await playShopDemo(till, (step) => console.log(step))
    console.log(figures)
    const { stdout } = await shop.office.skein(['health', '-o', 'json', '--data-dir', shop.office.dataDirectory])
    expect(JSON.parse(stdout).losses).toEqual([])
    expect((await till.volume(shop.office)).diverged).toEqual([])
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 900_000)

test("the dashboard is on this machine's loopback, and needs the sign-in link", async () => {
  using dashboard = await forwardDashboard(shop.office)
  const { origin, hostname, hash } = new URL(dashboard.link)
  expect(hostname).toBe('127.0.0.1')
  const nodes = (secret: string) => fetch(`${origin}/kubernetes/api/v1/nodes`, { headers: { [sessionHeader]: secret } })
  expect((await nodes('')).status).toBe(401)
  const session = await fetch(`${origin}/session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin },
    body: JSON.stringify({ link: hash.split('/').at(-1) }),
  })
  const { secret } = (await session.json()) as { secret: string }
  expect(await (await nodes(secret)).json()).toHaveProperty('items.length', 3)
}, 120_000)

test('the standby is ready again, except while it is cordoned', async () => {
  const { office } = shop
  const check = async () => (await office.skein(['site', 'check', 'shop', '--kubeconfig', office.kubeconfig])).stdout
  await shop.until('the standby is ready', async () => (await check()).includes('Standby: ready'))
  const { primary, standby } = await till.roles(office)
  await office.kubectl(['cordon', standby.name])
  expect(await check()).toContain(`If ${primary.name} stops: statefulset retail/db`)
  const { exitCode, stdout } = await office.skein(['protect', 'retail', '--yes', '--kubeconfig', office.kubeconfig])
  expect([exitCode, stdout]).toEqual([1, expect.stringContaining('Not protected: statefulset retail/db')])
  await office.kubectl(['uncordon', standby.name])
}, 300_000)

test('the returned server stays a current mirror while the line is cut', async () => {
  await shop.cutLine()
  await shop.untilState(shop.servers[0]!, 'branch')
  await till.untilSelling(shop.servers[0]!)
  await till.untilMirrorCurrent()
}, 300_000)

test('the cut-off shop restarts its database with kubectl, and the merge does not restart it again', async () => {
  const server = shop.servers[0]!
  const database = async (at = server) =>
    (await shop.pods(at)).find((pod) => pod.metadata!.name === 'db-0' && isServing(pod))!.metadata!
  await shop.untilState(server, 'branch')
  for (const command of ['delete pod db-0 --wait=false', 'rollout restart statefulset db']) {
    const { uid } = await database()
    await shop.kubectl(server, ...command.split(' '))
    await shop.until('a new pod sells', async () => (await database()).uid !== uid && till.sell(server))
  }
  const { uid, labels } = await database()
  await shop.restoreLine()
  await shop.until('head office has that pod and its revision', async () => {
    const revision = await shop.kubectl(shop.office, 'get', 'statefulset/db', '-o=jsonpath={.status.currentRevision}')
    return revision === labels!['controller-revision-hash'] && (await database(shop.office)).uid === uid
  })
}, 600_000)

test('the check after a power cut sees containers while they run, and none afterwards', async () => {
  const running = () => shop.servers.flatMap(containerProcesses)
  expect(running()).not.toEqual([])
  await shop.cluster.powerOffAll()
  expect(running()).toEqual([])
})
