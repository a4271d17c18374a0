/** Sites on real nodes: an office and a shop behind NAT. One node runs the last release. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { SiteList } from '../../agent/feature/sites/sites/rpc.ts'
import { pageLink, Visit } from '../dashboard/visit.ts'
import { openBrowser } from '../lab/browser.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'

setDefaultTimeout(600_000)

const lastRelease = await releaseExecutable()
let cluster: SiteCluster
let office: Server
let shop: Server

beforeAll(async () => {
  cluster = await SiteCluster.open('sites', {
    nodes: 4,
    perSite: 2,
  })
  office = cluster.servers[0]!
  shop = cluster.servers[2]!
  await office.foundWith(lastRelease)
  await cluster.servers[3]!.install(lastRelease)
  await cluster.start()
})

afterAll(() => cluster?.close())

const listOf = async (server: Server): Promise<SiteList> => JSON.parse(await server.ask('site', '--output', 'json'))
const untilListed = (pattern: RegExp) =>
  cluster.until(String(pattern), async () => pattern.test(await office.ask('site')))

test('the sites are found, and the first one holds quorum', async () => {
  await untilListed(/site-n1 +Ready +2\/2 +2 +yes +n1, n2\nsite-n[34] +Ready +2\/2 +1 +- +n3, n4/)
  await office.ask('site', 'rename', 'site-n1', 'office')
  await shop.end('SIGTERM')
  await shop.start(['--site', 'shop'])
  await cluster.until('the Sites are renamed', async () =>
    /^office +Ready +2\/2 +2 +true.*\nshop +Ready +2\/2 +1.*\n?$/.test(
      await office.kubectl(['get', 'sites', '--no-headers']),
    ),
  )
})

test('the check fails for a namespace that is not autonomous', async () => {
  const image = '--image=skein.local/busybox:1'
  await office.kubectl(['create', 'deployment', 'till', '--replicas=4', image, '--', 'sleep', '9999'])
  await office.kubectl(['rollout', 'status', 'deployment/till'])
  const check = (site: string) =>
    office.host.run([office.executable, 'site', 'check', site, '--data-dir', office.dataDirectory])
  expect(await check('shop')).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('namespace default') })
  // The office keeps the quorum during a cut, unless one of its two voters dies as well.
  const [singleFailures, doubleFailure] = (await check('office')).stdout.split('If a node dies during a cut:')
  expect(singleFailures).toContain('2 of 3 voters')
  expect(singleFailures).not.toMatch(/^ +problem /m)
  expect(doubleFailure).toMatch(/problem +namespace default/)
})

test('the voters follow the home site', async () => {
  await office.ask('site', 'home', 'shop')
  await untilListed(/shop +Ready +2\/2 +2 +yes/)
  await office.ask('site', 'home', 'office')
  await untilListed(/office +Ready +2\/2 +2 +yes/)
})

test('a cut-off site is shown, can still list the sites, and can be given up', async () => {
  await cluster.siteOf(shop).uplink.output(['ip', 'link', 'set', 'wan', 'down'])
  await untilListed(/shop +CutOff +0\/2/)
  // One is a voter and one a learner, which still remembers its leader.
  for (const server of cluster.siteOf(shop).servers) {
    await cluster.until(`${server.name} has no quorum`, async () => !(await listOf(server)).current)
  }
  await using browser = await openBrowser(office.host)
  const visit = await Visit.open(browser, await pageLink(office))
  await visit.sees('the site shop (n3, n4) is cut off')
  await visit.go('sites/shop')
  await visit.sees('Unknown', 'tr:has-text("till")')
  await visit.go('servers')
  await visit.sees('Cut off', '.map')
  await office.ask('site', 'lost', 'shop')
  await untilListed(/shop +Lost/)
})
