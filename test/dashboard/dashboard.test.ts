/** The web dashboard of one node in Chromium. The long test in this folder covers every view, with three nodes. */
import { afterAll, afterEach, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { writeSaved } from '../../agent/feature/applications/import/source/saved-directory.ts'
import { localPathVolume } from '../../agent/feature/applications/import/test/objects.ts'
import { savedOf } from '../../agent/feature/applications/import/test/saved.ts'
import { volumeFor } from '../../agent/worker/volume/local-path/provisioner.ts'
import { openBrowser } from '../lab/browser.ts'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import { claim } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { pageLink, Visit } from './visit.ts'

setDefaultTimeout(300_000)

const deployment = 'object/deployments.apps/default/till'
let lab: Lab
let server: Server
let browser: Browser
let visit: Visit

beforeAll(async () => {
  lab = await Lab.forTest('dash')
  server = await lab.publicServer('s1', 1, { images: ['busybox'], flags: ['--dht', 'none'] })
  await server.up()
  const script = ['sh', '-c', 'echo "order $((6 * 7)) paid"; exec sleep 100000']
  await server.kubectl(['create', 'deployment', 'till', '--image=skein.local/busybox:1', '--', ...script])
  browser = await openBrowser(server.host)
  visit = await Visit.open(browser, await pageLink(server))
  await server.kubectl(['rollout', 'status', 'deployment/till'])
})

// Script errors, violations of the Content Security Policy, and requests to other origins.
afterEach(() => expect(visit.complaints.splice(0)).toEqual([]))

afterAll(async () => {
  await browser?.close()
  await lab?.close()
})

test("the overview shows a node's warning when it appears, and when it is acknowledged", async () => {
  await visit.go('overview')
  const manifests = join(server.dataDirectory, 'manifests')
  mkdirSync(manifests, { recursive: true, mode: 0o700 })
  writeFileSync(join(manifests, 'broken.yaml'), 'kind: [')
  await visit.sees('broken.yaml')
  await visit.sees('Correct or remove the file.', '.problem.warn')
  await server.ask('status', '--acknowledge', 'manifest-invalid')
  await visit.sees('Warning · Acknowledged', '.problem.quiet')
})

test('the manifests view shows an applied file', async () => {
  await visit.go('manifests')
  const directory = join(server.configDirectory, 'manifests')
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  writeFileSync(join(directory, 'prices.yaml'), '{apiVersion: v1, kind: ConfigMap, metadata: {name: prices}}', {
    mode: 0o600,
  })
  await visit.sees('prices.yaml')
  await visit.sees('1 of 1')
})

test('the imports view shows what an import waits for', async () => {
  const directory = join(server.directory, 'move')
  await writeSaved(directory, savedOf(...localPathVolume('default/orders', 's9', join(directory, 'absent'))))
  await server.skein(['import', 'apply', directory, '--yes', '--data-dir', server.dataDirectory])
  await visit.go('import')
  await visit.sees('Waiting for the volume default/orders on s9')
  await server.ask('import', 'abandon')
  await visit.sees('abandoned')
})

test('the Servers page shows the leader', async () => {
  await visit.go('features')
  await visit.sees('More features', 'h1')
  await visit.go('servers')
  await visit.sees('s1 is the leader')
})

test('a workload is listed, and its logs are shown', async () => {
  await visit.go('workloads')
  await visit.sees('busybox:1')
  await visit.go(`${deployment}/logs`)
  await visit.sees('order 42 paid', '.log')
})

test('the log search finds the lines of a deleted pod, and follows a later pod', async () => {
  const runPod = (name: string, text: string) =>
    server.kubectl(['run', name, '--image=skein.local/busybox:1', '--restart=Never', '--', 'echo', text])
  await runPod('refund', 'Order 7 <b>refunded</b>')
  await server.kubectl(['wait', 'pod/refund', '--for=jsonpath={.status.phase}=Succeeded', '--timeout=120s'])
  await server.kubectl(['delete', 'pod/refund'])
  await visit.go('object/namespaces/-/default/log-search')
  await visit.page.getByLabel('Text to find').fill('order')
  await visit.page.getByLabel('Follow').check()
  await visit.sees('Order', '.log mark')
  await visit.sees('7 <b>refunded</b>', '.log')
  await runPod('later', 'order 8 paid')
  await visit.sees('8 paid', '.log')
  expect(await visit.inspect('log-search')).toEqual([])
  await server.kubectl(['delete', 'pod/later'])
})

test('a shell runs in a container', async () => {
  await visit.go(`${deployment}/terminal`)
  await visit.click('Open a shell')
  await visit.sees('#', '.xterm-rows')
  await visit.page.keyboard.type('echo $((6 * 7))th\n')
  await visit.sees('42th', '.xterm-rows')
})

test('an edit in the YAML editor reaches the API', async () => {
  await visit.go(`${deployment}/yaml`)
  await visit.retype('replicas: 1', 'replicas: 0')
  await visit.click('Review changes')
  await visit.confirm('Apply')
  expect(await server.kubectl(['get', 'deployment/till', '-o', 'jsonpath={.spec.replicas}'])).toBe('0')
})

test("a feature's view is in the navigation and the palette, with its styles", async () => {
  await visit.go('overview')
  const listed = await visit.navigation()
  expect(listed).toEqual(expect.arrayContaining(['overview', 'history', 'kinds', 'manifests', 'import']))
  const unused = ['bgp', 'compose', 'connect', 'helm', 'ingress', 'site-certificates', 'site-dns']
  expect(unused.filter((route) => listed.includes(route))).toEqual([])
  await visit.keys('Control+k')
  await visit.page.locator('dialog input').fill('history')
  await visit.page.getByRole('option', { name: 'History', exact: true }).click()
  await visit.sees(/till/, '.operation')
  const own = /system:(mesh|node|kube-|serviceaccount:kube-system|skein:(?!manifests|import))/
  expect(await visit.page.locator('.operation', { hasText: own }).allTextContents()).toEqual([])
  await visit.page.getByLabel("Show Skein's own changes").check()
  await visit.sees(own, '.operation')
  expect(visit.page.url()).toEndWith('#/history')
  expect(await visit.page.evaluate('getComputedStyle(document.querySelector(".operation > summary")).display')).toBe(
    'grid',
  )
})

test("the page Backups shows a volume's last backup", async () => {
  const create = (object: object) =>
    server.kubectl(['create', '-f', '-', '-o', 'json'], { stdin: JSON.stringify(object) })
  const volume = volumeFor(JSON.parse(await create(claim('stock'))), server.name, '/stock', 'Retain')
  await create(volume)
  await visit.go('backup')
  await visit.sees('No backup')
  await server.kubectl([
    'annotate',
    'pv',
    volume.metadata!.name!,
    `skein.local/last-backup=${new Date().toISOString()}`,
  ])
  await visit.sees('Backed up')
})

test('the page Volumes shows a user only the volumes of their namespace', async () => {
  await visit.go('sites')
  await visit.sees('default/stock', '.card:has(h2) table')
  await visit.go('volumes')
  await visit.sees('default/stock', 'table')
  await server.kubectl(['create', 'rolebinding', 'ann', '--clusterrole=view', '--user=ann', '-n', 'kube-public'])
  const report = (namespace: string) =>
    server.kubectl(['create', '--as=ann', '--raw=/apis/storage.skein.local/v1/volumereports', '-f', '-'], {
      stdin: JSON.stringify({ apiVersion: 'storage.skein.local/v1', kind: 'VolumeReport', spec: { namespace } }),
    })
  expect(JSON.parse(await report('kube-public')).status.summaries).toEqual([])
  for (const namespace of ['', 'default']) expect(await messageOf(report(namespace))).toContain('cannot list')
})

test("an object's history is a tab, and stays on its page after its deletion", async () => {
  await server.kubectl(['create', 'configmap', 'hours'])
  await visit.go('object/configmaps/default/hours')
  await visit.page.locator('nav.tabs').getByText('History').click()
  await visit.sees('admin', '.why')
  expect(visit.page.url()).toEndWith('/hours/history')
  await server.kubectl(['delete', 'configmap', 'hours'])
  await visit.sees('This object does not exist')
  await visit.sees(/delete.*hours/, '.operation')
})

test('a browser without a session is asked to sign in', async () => {
  const stranger = await Visit.open(browser, visit.origin)
  await stranger.sees('Sign in to Skein')
  await stranger.close()
})
