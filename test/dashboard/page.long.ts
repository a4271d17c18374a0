/** The page in Chromium against three real servers, two of them behind NATs. The tests build on each other. */
import { afterAll, afterEach, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { Browser } from 'playwright-core'
import { openBrowser } from '../lab/browser.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'
import { apply, openShop } from './shop.ts'
import { pageLink, phone, Visit } from './visit.ts'

setDefaultTimeout(900_000)

const web = 'object/deployments.apps/shop/web'
const markup = '<img src=x id=injected>'
let cluster: ClusterOfThree
let server: Server
let browser: Browser
let visit: Visit

const kubectl = (...args: string[]) => server.kubectl(['-n', 'shop', ...args])
const field = (object: string, path: string) => kubectl('get', object, '-o', `jsonpath={${path}}`)
const rolledOut = () => kubectl('rollout', 'status', 'deployment/web')

beforeAll(async () => {
  cluster = await ClusterOfThree.open('page')
  server = cluster.servers[0]!
  await openShop(server)
  browser = await openBrowser(server.host)
  visit = await Visit.open(browser, await pageLink(server, '--listen', '51.10.0.1'))
})

afterEach(() => expect(visit.complaints.splice(0)).toEqual([]))

afterAll(async () => {
  await browser?.close()
  await cluster?.close()
})

test('the overview says what hurts, leads to the reason, and sees it mended', async () => {
  await visit.go('overview')
  await visit.sees('receipts', '.problem')
  await visit.page.locator('a[href$="deployments.apps/shop/receipts"]').first().click()
  await visit.sees('receipts', 'h1')
  await visit.go('overview')
  await kubectl('delete', 'deployment/receipts')
  await visit.page.locator('.problem', { hasText: 'receipts' }).first().waitFor({ state: 'detached' })
})

test('the mesh shows ways and votes, also between the other nodes', async () => {
  await visit.go('servers')
  await visit.sees(`${(await cluster.leader()).name} is the leader. 3 of 3 voters are reachable.`)
  await visit.sees('Direct', 'tr:has-text("s1 – s2")')
  for (const text of ['Hole-punched', / ms/]) await visit.sees(text, 'tr:has-text("s2 – s3")')
  // Loss is measured only while the path is in use.
  await until('the loss is shown', async () => {
    await cluster.servers[1]!.ask('network')
    return visit.page.locator('tr:has-text("s2 – s3")', { hasText: ' %' }).isVisible()
  })
})

test("a site's page shows only its own servers, pods and links", async () => {
  await visit.page.locator('nav.side').getByText('site-s2').click()
  await visit.sees('1 / 1', 'tr:has-text("sensors")')
  await visit.sees('Hole-punched', 'tr:has-text("s2 – s3")')
  expect(await visit.page.getByText('s1 – s3').count()).toBe(0)
  expect(await visit.routes('[aria-label=Servers] td:first-child a')).toEqual(['object/nodes/-/s2'])
})

test('a workload is restarted and rolled back', async () => {
  await visit.go('workloads')
  await visit.sees(/Mi \/ 48Mi/, 'tr:has-text("nginx:1")')
  await visit.go(web)
  await visit.click('Restart')
  await Promise.all([visit.sees('Rolling out'), visit.confirm('Restart')])
  await rolledOut()
  await visit.click('Roll back')
  await visit.confirm('Roll back')
  expect(await field('deployment/web', '.spec.template.metadata.annotations')).toBe('')
  await rolledOut()
  await kubectl('set', 'env', 'statefulset/stock', 'A=1')
  await visit.go('object/statefulsets.apps/shop/stock')
  await visit.click('Roll back')
  await visit.confirm('Roll back')
  expect(await field('statefulset/stock', '.spec.template.spec.containers[0].env')).toBe('')
})

test('by the keyboard alone: find, scale, edit, a shell, and out again', async () => {
  const { keyboard } = visit.page
  await visit.keys('Control+k')
  await keyboard.type('workloads\n')
  await visit.sees('nginx:1')
  await visit.tabTo('till')
  await visit.keys('ArrowDown', 'Enter')
  await visit.sees('Roll back')
  await visit.tabTo('Scale')
  await visit.keys('Enter', 'Control+a', '2', 'Enter')
  await visit.sees('web is being scaled.')
  expect(await field('deployment/web', '.spec.replicas')).toBe('2')
  expect(await visit.focusedText()).toBe('Scale')
  await rolledOut()
  await visit.tabTo('YAML')
  await visit.keys('Enter')
  await visit.sees('apiVersion')
  await visit.tabTo('Review changes')
  await visit.tabTo('Terminal', 'Shift+Tab')
  await visit.keys('Enter')
  await visit.sees('Open a shell')
  await visit.tabTo('Open a shell')
  await visit.keys('Enter')
  await visit.sees('#', '.xterm-rows')
  await keyboard.type('echo $((6 * 7))th\n')
  await visit.sees('42th', '.xterm-rows')
  await visit.tabTo('Sign out', 'Shift+Tab')
})

test('a terminal has colours and its size, and a flood can be stopped', async () => {
  await visit.page.locator('.screen').click()
  await visit.page.keyboard.type("printf '\\e[38;2;255;128;0m%s\\e[0m\\n' warm$((1)); stty size\n")
  await visit.sees('warm1', '.xterm-rows [style*="255, 128, 0"]')
  await visit.sees(/\d\d 1\d\d/, '.xterm-rows')
  await visit.page.keyboard.type(`yes '${markup}'$((2))\n`)
  await visit.sees(`${markup}2`, '.xterm-rows')
  await visit.keys('Control+c')
  await visit.sees('#', '.xterm-rows')
  expect(await visit.barriers()).toEqual([])
  await visit.page.keyboard.type('exit\n')
  await visit.sees('The shell has exited.')
})

test("an edit is refused at its field; mended, its dry run is shown, and others' changes stay", async () => {
  await visit.go(`${web}/yaml`)
  await visit.retype('replicas: 2', 'replicas: -1')
  await visit.click('Review changes')
  await visit.sees('replicas: -1', '[data-fault*="greater than or equal to 0"]')
  await visit.retype('replicas: -1', 'replikas: 3')
  await visit.sees('replikas', '.cm-lintRange-warning')
  await visit.click('Review changes')
  await visit.sees('replikas', '[data-fault="unknown field"]')
  await visit.retype('replikas', 'repli')
  await visit.page.getByRole('option', { name: 'replicas' }).click()
  await visit.page.keyboard.type('3')
  await kubectl('label', 'deployment/web', 'other=kept')
  await visit.keys('Control+s')
  await visit.sees('replicas: 3', 'dialog ins')
  expect(await visit.barriers()).toEqual([])
  expect(await field('deployment/web', '.spec.replicas')).toBe('2')
  await visit.confirm('Apply')
  expect(await field('deployment/web', '.spec.replicas}{.metadata.labels.other')).toBe('3kept')
  await rolledOut()
})

test('logs of many pods are followed and searched, and stay text', async () => {
  await visit.go('object/deployments.apps/shop/till/logs')
  await visit.page.getByLabel('Search the logs').fill('ORDER 101 ')
  await untilEqual('a line of each pod', () => visit.page.locator('.log mark').count(), 2)
  await visit.page.getByLabel('Search the logs').fill('img')
  await kubectl('exec', 'deployment/till', '--', 'sh', '-c', `echo '${markup}' >/proc/1/fd/1`)
  await visit.sees(markup, '.log')
  expect(await visit.page.locator('#injected').count()).toBe(0)
})

test("a forwarded port is another origin, without the page's session", async () => {
  await visit.go('object/services/shop/web/ports')
  await visit.click('Create a link')
  const [served] = await Promise.all([
    visit.page.context().waitForEvent('page'),
    visit.page.getByText('Open shop/web').click(),
  ])
  await served.getByText('nginx 1').waitFor()
  expect(new URL(served.url()).origin).not.toBe(visit.origin)
  const reach = `fetch('${visit.origin}/session', { credentials: 'include' }).then(() => 'read', () => 'refused')`
  const held = await served.evaluate(`Promise.all([localStorage.length, document.cookie, opener, ${reach}])`)
  expect(held).toEqual([0, '', null, 'refused'])
  await served.close()
  await visit.click('Stop')
})

test('a custom resource is made, listed by its own columns, shown with its children, and deleted', async () => {
  const schema = { openAPIV3Schema: { type: 'object', properties: { flavour: { type: 'string' } } } }
  const additionalPrinterColumns = [{ name: 'Flavour', type: 'string', jsonPath: '.flavour' }]
  const versions = [{ name: 'v1', served: true, storage: true, schema, additionalPrinterColumns }]
  const spec = { group: 'shop.test', scope: 'Namespaced', names: { kind: 'Cake', plural: 'cakes' }, versions }
  await apply(server, {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'cakes.shop.test' },
    spec,
  })
  await kubectl('wait', '--for=condition=Established', 'crd/cakes.shop.test')
  const cake = { apiVersion: 'shop.test/v1', kind: 'Cake' }
  await visit.go('create')
  await visit.retype(
    '',
    JSON.stringify({
      ...cake,
      metadata: { name: 'a', namespace: 'shop', annotations: { note: markup } },
      flavour: 'lemon',
    }),
  )
  await visit.click('Review changes')
  await visit.confirm('Apply')
  const ownerReferences = [{ ...cake, name: 'a', uid: await field('cake/a', '.metadata.uid') }]
  await apply(server, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'recipe', namespace: 'shop', ownerReferences },
  })
  await visit.page.getByRole('link', { name: 'recipe' }).click()
  await visit.page.getByRole('link', { name: 'Cake a' }).click()
  await visit.sees('lemon')
  await visit.page.getByText('Annotations').click()
  await visit.sees(markup)
  await visit.go('list/cakes.shop.test')
  await visit.sees('lemon', 'table')
  await kubectl('patch', 'cake/a', '--type=merge', '-p', JSON.stringify({ flavour: markup }))
  await visit.sees(markup, 'table')
  await visit.page.locator('td a').click()
  await visit.click('Delete')
  await visit.confirm('Delete')
  await visit.sees('This object does not exist')
})

test('history: a change comes in live with its diff, is undone, restored, and explained', async () => {
  await visit.go('history')
  await visit.sees('Revision')
  await kubectl('patch', 'configmap/hours', '-p', '{"data":{"closes":"20"}}')
  await visit.page.locator('summary', { hasText: /patch.*shop\/hours/ }).click()
  await visit.sees('20', 'ins')
  await visit.click('Undo this change')
  await visit.sees('18', 'dialog ins')
  expect(await visit.barriers()).toEqual([])
  await visit.page.getByLabel('Reason for the history').fill('too late')
  await visit.confirm('Undo')
  expect(await field('configmap/hours', '.data.closes')).toBe('18')
  await visit.sees('too late', 'summary')
  await kubectl('delete', 'configmap/hours')
  await visit.click('Restore to this point')
  await visit.confirm('Restore')
  expect(await field('configmap/hours', '.data.closes')).toBe('20')
  await visit.go(`object/pods/shop/${await field('pods', '.items[-1].metadata.name')}/history`)
  await visit.sees('admin', '.why')
})

test.each([
  ['light', {}],
  ['dark', { colorScheme: 'dark' }],
  ['on a phone', phone],
] as const)('no view has a barrier or is wider than the screen: %s', async (_, options) => {
  const own = await Visit.open(browser, visit.origin, options)
  const found = await own.barriers()
  await own.page.goto(await pageLink(server))
  await own.sees('Sites', 'h1')
  const views = {
    overview: 'Leader',
    sites: 'site-s3',
    'sites/site-s2': 's2 – s3',
    servers: 's2 – s3',
    workloads: 'till',
    history: 'Revision',
    kinds: 'Lease',
    'list/events': 'Scheduled',
    'list/pods': 'stock-0',
    'object/nodes/-/s2': 'sensors-',
    [web]: 'Owns',
    [`${web}/yaml`]: 'apiVersion',
    [`${web}/logs`]: 'worker process',
    [`${web}/ports`]: 'Create a link',
    [`${web}/history`]: 'Revision',
  }
  const overflows = "[...document.querySelectorAll('html, main')].some((box) => box.scrollWidth > box.clientWidth)"
  for (const [route, text] of Object.entries(views)) {
    await own.go(route)
    await own.sees(text, 'main')
    found.push(...(await own.barriers()), ...((await own.page.evaluate(overflows)) ? [`${route} is too wide`] : []))
  }
  await own.keys('Control+k')
  found.push(...(await own.barriers()), ...own.complaints)
  await own.close()
  expect(found).toEqual([])
})

test('a kubeconfig signs in; a token does with its own rights, and ends with its account', async () => {
  const own = await Visit.open(browser, visit.origin)
  await own.page.locator('[type=file]').setInputFiles(server.kubeconfig)
  await own.sees('Signed in as admin')
  await own.click('Sign out')
  await kubectl('create', 'serviceaccount', 'clerk')
  await kubectl('create', 'rolebinding', 'clerk', '--clusterrole=view', '--serviceaccount=shop:clerk')
  await own.page.getByLabel('Token').fill(await kubectl('create', 'token', 'clerk'))
  await own.click('Sign in')
  await own.sees('Workloads in shop')
  await own.go('list/secrets')
  await own.sees('forbidden')
  await own.go(web)
  await own.sees('Owns')
  expect(await own.page.locator('.heading button').count()).toBe(0)
  await kubectl('delete', 'serviceaccount', 'clerk')
  await own.sees('Sign in to Skein')
  await own.close()
})

test("a node's page shows its images and its site's limits", async () => {
  await visit.go('object/nodes/-/s1/images')
  await visit.sees('skein.local/pause', 'table')
  await visit.go('object/nodes/-/s1/bandwidth')
  await visit.sees('always')
  await server.ask('bandwidth', 'set', '*', '--upload', '100M')
  await visit.sees('100M')
  expect(await visit.barriers()).toEqual([])
})

test('a node is cordoned and drained, as far as disruption budgets allow', async () => {
  const node = await field('pod/stock-0', '.spec.nodeName')
  await kubectl('create', 'pdb', 'stock', '--selector=app=stock', '--min-available=1')
  await visit.go(`object/nodes/-/${node}`)
  await visit.click('Cordon')
  await visit.confirm('Cordon')
  await visit.click('Drain')
  await visit.click('Drain', 'dialog')
  await visit.sees('disruption budget', 'dialog li')
  await visit.keys('Escape', 'Escape')
  await visit.page.mouse.click(1, 1)
  expect(await visit.page.evaluate('dispatchEvent(new Event("beforeunload", { cancelable: true }))')).toBe(false)
  await Promise.all([visit.sees(`${node} is drained.`), kubectl('delete', 'pdb', 'stock')])
  expect(await kubectl('get', 'pods', '-o', 'name', `--field-selector=spec.nodeName=${node}`)).toMatch(
    /^pod\/sensors-\w+\n$/,
  )
  await visit.click('Uncordon')
  await visit.confirm('Uncordon')
  expect(await field(`node/${node}`, '.spec.unschedulable')).toBe('')
})

test("a node's death is seen, and its return", async () => {
  const victim = cluster.servers[2]!
  await visit.go('servers')
  await visit.sees('3 of 3 voters are reachable')
  const startMs = performance.now()
  const seen = visit.drawn('.member.silent')
  const [seenMs] = await Promise.all([seen.then(() => performance.now() - startMs), victim.powerOff()])
  console.log(`a node's death was shown after ${Math.round(seenMs)} ms`)
  expect(await visit.inspect('servers-down')).toEqual([])
  for (const route of ['overview', 'sites', 'sites/site-s3']) {
    await visit.go(route)
    await visit.errors()
    await visit.sees('s3 is cut off', '.problem')
    await visit.sees('one more loss stops all writes')
    expect(await visit.inspect(`${route.split('/').at(-1)}-down`)).toEqual([])
  }
  await victim.start()
  await victim.ready()
  await visit.go('servers')
  await visit.sees('3 of 3 voters are reachable')
})

test('without a majority somebody can still sign in, and see what there is', async () => {
  const others = cluster.servers.slice(1)
  await Promise.all(others.map((other) => other.end('SIGKILL')))
  const own = await Visit.open(browser, await pageLink(server))
  await own.sees('s1 has no quorum')
  await own.go('workloads')
  await own.sees('nginx:1')
  await own.close()
  await Promise.all(others.map((other) => other.up()))
})

test("the page tells of its own node's end, is served again after the restart, and can be closed", async () => {
  await server.end('SIGTERM')
  await visit.sees('the data may be out of date')
  await server.up()
  await visit.sees('Sign in to Skein')
  await server.ask('dashboard', '--close')
  await until('no page', async () => (await server.host.run(['curl', '-sk', visit.origin])).exitCode === 7)
})
