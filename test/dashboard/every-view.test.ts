/** Opens every page and every tab in Chromium, as an administrator and as a user with permissions in one namespace. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { chartArchive } from '../fixtures/helm-chart.ts'
import { openBrowser } from '../lab/browser.ts'
import { Lab } from '../lab/lab.ts'
import { claim } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { openSampleTabs, showFleet } from './samples.ts'
import { apply } from './shop.ts'
import { pageLink, Visit } from './visit.ts'

setDefaultTimeout(300_000)

const features = join(import.meta.dir, '../../agent/feature')
const featuresWith = (part: 'page' | 'objectTab') =>
  [...new Bun.Glob('*/*/view/index.tsx').scanSync(features)]
    .filter((file) => readFileSync(join(features, file), 'utf8').includes(` ${part}: `))
    .map((file) => file.split('/')[1]!)

const ownObjects = [
  'deployments.apps/shop/till',
  'cronjobs.batch/shop/report',
  'persistentvolumeclaims/shop/stock',
  'secrets/shop/sh.helm.release.v1.prices.v1',
]
let lab: Lab
let server: Server
let browser: Browser

beforeAll(async () => {
  lab = await Lab.forTest('views')
  server = await lab.publicServer('s1', 1, { images: ['busybox'], flags: ['--dht', 'none'] })
  await server.up()
  const image = '--image=skein.local/busybox:1'
  for (const args of [
    'namespace shop',
    `deployment till ${image} -- sleep 100000`,
    `cronjob report ${image} --schedule=@yearly`,
    'ingress till --rule=till.shop.internal/*=till:80,tls',
    'ingress printer --rule=printer.local/*=till:80',
    'rolebinding ann --clusterrole=edit --user=ann',
    'clusterrolebinding olga --clusterrole=skein:operator --user=olga',
  ]) {
    await server.kubectl(['-n', 'shop', 'create', ...args.split(' ')])
  }
  await apply(server, { ...claim('stock'), metadata: { name: 'stock', namespace: 'shop' } })
  const chart = `${server.directory}/chart.tgz`
  await Bun.write(chart, chartArchive())
  await server.ask('helm', 'install', 'prices', chart, '-n', 'shop')
  const compose = `${server.directory}/notes/compose.yaml`
  const keys = 'command: sleep 100000, restart: always, stop_grace_period: 1s, ports: ["127.0.0.1:8053:53/udp"]'
  await Bun.write(compose, `services: { wiki: { image: "skein.local/busybox:1", ${keys} } }`)
  await server.ask('up', compose)
  await server.ask('dns', 'add', 'local')
  await server.ask('connect', 'add', 'ann', '--out', `${server.directory}/ann.kubeconfig`)
  const router = await (await lab.segment()).publicHost('router', 2)
  await server.ask('bgp', 'add', 'uplink', router.address, '--asn', '64512', '--peer-asn', '64513')
  browser = await openBrowser(server.host)
  await server.kubectl(['-n', 'shop', 'rollout', 'status', 'deployment/till'])
})

afterAll(async () => {
  await browser?.close()
  await lab?.close()
})

/** Also opens the pages that the navigation hides. Returns the names of the tabs that it saw. */
async function openEverything(visit: Visit, objects: string[]): Promise<string[]> {
  const errors = await visit.errors()
  const open = async (route: string) => {
    await visit.go(route)
    errors.push(...[...(await visit.errors()), ...visit.complaints.splice(0)].map((error) => `${route}: ${error}`))
  }
  for (const route of new Set([...(await visit.navigation()), ...featuresWith('page'), 'sites', 'servers', 'create']))
    await open(route)
  const tabs: string[] = []
  for (const object of objects) {
    await open(`object/${object}`)
    await visit.sees('Summary', 'nav.tabs')
    for (const route of (await visit.routes('nav.tabs a')).slice(1)) {
      await open(route)
      tabs.push(route.split('/').at(-1)!)
    }
  }
  expect(errors).toEqual([])
  return tabs
}

test('an administrator opens every view without an error', async () => {
  const visit = await Visit.open(browser, await pageLink(server))
  const tabs = await openEverything(visit, [...ownObjects, 'nodes/-/s1'])
  const listed = await visit.navigation()
  const unused = featuresWith('page').filter((name) => !listed.includes(name))
  expect(unused.sort()).toEqual([
    'autonomy',
    'import',
    'load-balancer',
    'lock',
    'manifests',
    'site-deployment',
    'storage-format',
  ])
  await visit.go('features')
  await visit.sees('Address pools', 'main')
  expect(await visit.routes('main a')).toEqual(expect.arrayContaining(unused))
  tabs.push(...(await openSampleTabs(visit)))
  // For a new tab, add an object that has it: above, or in samples.ts.
  expect(featuresWith('objectTab').filter((name) => !tabs.includes(name))).toEqual([])
  await visit.close()
})

test('so does a user who can list neither namespaces nor nodes', async () => {
  const visit = await Visit.open(browser, await pageLink(server, '--user', 'ann'))
  await visit.sees('workloads in shop')
  const listed = await visit.navigation()
  expect(listed).toEqual(expect.arrayContaining(['list/pods', 'helm', 'ingress', 'backup']))
  expect(['sites', 'servers', 'list/namespaces', 'compose'].filter((route) => listed.includes(route))).toEqual([])
  await openEverything(visit, ownObjects)
  await visit.go('ingress')
  await visit.sees('till:80', 'table')
  await visit.go('servers')
  await visit.sees('This page needs the permission to list nodes')
  await visit.close()
})

test('so does an operator, who is offered no Secrets', async () => {
  const visit = await Visit.open(browser, await pageLink(server, '--user', 'olga'))
  await visit.sees('site-s1', 'h1')
  const listed = await visit.navigation()
  expect(['sites', 'servers', 'backup', 'helm'].filter((route) => !listed.includes(route))).toEqual(['helm'])
  await openEverything(visit, [...ownObjects.slice(0, -1), 'nodes/-/s1'])
  await visit.go('object/deployments.apps/shop/till')
  await visit.click('Restart')
  await visit.confirm('Restart')
  await visit.go('object/nodes/-/s1')
  await visit.sees('Drain', 'main')
  const { stdout } = await server.skein(['health', '--all', '--kubeconfig', server.kubeconfig])
  expect(stdout).toContain('Add a receiver with skein notify add. (needs the role cluster-admin)')
  await visit.close()
})

test('pages show their data, also on a phone', async () => {
  const visit = await Visit.open(browser, await pageLink(server))
  const problems: string[] = []
  // The page of DNS names loads only once.
  await until('the name is listed', async () => (await server.ask('dns', 'list')).includes('printer.local'))
  for (const [route, text] of Object.entries({
    compose: '127.0.0.1:8053:53/udp',
    sites: 'till',
    features: 'Imports',
    connect: 'active',
    bgp: 'uplink',
    'storage-format': 'ready',
    'site-dns': 'printer.local',
    'object/namespaces/-/notes/usage': 'Disk writes',
  })) {
    await visit.go(route)
    await visit.sees(text, 'main')
    problems.push(...(await visit.inspect(route.split('/').at(-1)!)))
  }
  expect([...problems, ...visit.complaints]).toEqual([])
  await visit.close()
})

test('a stack is in the navigation and in the search', async () => {
  const spec = {
    siteSelector: { matchLabels: { kind: 'none' } },
    manifests: '{apiVersion: v1, kind: ConfigMap, metadata: {name: menu}}',
  }
  await apply(server, { apiVersion: 'skein.local/v1', kind: 'SiteStack', metadata: { name: 'canteen' }, spec })
  const visit = await Visit.open(browser, await pageLink(server))
  expect(await visit.navigation()).toContain('site-deployment')
  await visit.go('site-deployment')
  await visit.sees('canteen', 'table')
  await visit.keys('Control+k')
  await visit.page.getByRole('dialog').getByRole('combobox').fill('canteen')
  await visit.page.getByRole('option', { name: 'canteen SiteStack' }).click()
  await visit.sees('Sites', 'nav.tabs')
  expect(visit.complaints).toEqual([])
  await visit.close()
})

test('the second half of a double click does not confirm a dialog', async () => {
  const visit = await Visit.open(browser, await pageLink(server))
  const { page } = visit
  await visit.go('servers')
  await visit.click('Add a server')
  await page.getByRole('button', { name: 'Create a join token' }).dblclick()
  // The token is shown only once, and this button may appear under the pointer.
  await page.getByRole('button', { name: 'Done' }).hover()
  await page.mouse.down({ clickCount: 2 })
  await page.mouse.up({ clickCount: 2 })
  await visit.sees('0 of 1')
  expect(await visit.errors()).toEqual([])
  expect(await page.getByText('0 of 1', { exact: true }).count()).toBe(1)
  expect(await page.locator('dialog').count()).toBe(1)
  await visit.confirm('Done')
  await visit.close()
})

test('one site is the start page; fifty sites are a list, with the troubled ones first', async () => {
  const visit = await Visit.open(browser, await pageLink(server))
  await visit.sees('site-s1', 'h1')
  await showFleet(visit)
  await visit.sees('Cut off', '.gallery')
  const order = await visit.page.locator('.gallery h2').allTextContents()
  expect([order.length, ...order.slice(0, 2)]).toEqual([50, 'shop-31', 'shop-7'])
  expect(await visit.routes('.site-links a')).toEqual([])
  const problems = await visit.inspect('fifty-sites')
  await visit.page.getByLabel('Filter').fill('till-7b')
  await visit.page.locator('.gallery a', { hasText: 'Servers up: 1 of 2' }).click()
  await visit.sees('No workload runs in this site.')
  expect(await visit.routes('td:first-child a')).toEqual(['object/nodes/-/till-7a', 'object/nodes/-/till-7b'])
  await visit.go('sites/closed')
  await visit.sees('No server is in this site.')
  await visit.go('servers')
  await visit.sees('Rollback from 9.0.0: Progressing; s1 is restarting')
  await visit.sees('1 Trial, 98 Pending')
  expect([...problems, ...visit.complaints]).toEqual([])
  await visit.close()
})
