/** Administers a cluster from Chromium. The tests build on each other. */
import { afterAll, afterEach, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { openBrowser } from '../lab/browser.ts'
import { Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { claim, claimed, folderClaim, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { serveAcme } from '../outside/acme-server.ts'
import { OutsideHost } from '../outside/outside-host.ts'
import { apply } from './shop.ts'
import { pageLink, phone, Visit } from './visit.ts'

setDefaultTimeout(300_000)

const lastRelease = await releaseExecutable()
let lab: Lab
let outside: OutsideHost
let s1: Server
let s2: Server
let browser: Browser
let visit: Visit

const kubectl = (line: string) => s1.kubectl(line.split(' '))
const row = (text: string) => `tr:has(:text-is("${text}"))`
const inspect = async (name: string) => visit.complaints.push(...(await visit.inspect(name)))
const isBlocked = () => visit.page.locator('dialog [type=submit]').isDisabled()

const refreshUntil = (selector: string) =>
  until(`${selector} is shown`, async () => {
    await visit.click('Refresh')
    await visit.errors()
    return (await visit.page.locator(selector).count()) > 0
  })

/** Starts a pod that writes its name to the PVC, unless that has data. Returns the data. */
async function mount(name: string, node: string): Promise<string> {
  await apply(
    s1,
    scriptPod(name, `[ -f /data/file ] || echo ${name} >/data/file; sync; exec sleep 100000`, {
      mounts: [{ name, mountPath: '/data' }],
      volumes: [claimed(name)],
      written: '/data/file',
      nodeSelector: { 'kubernetes.io/hostname': node },
      terminationGracePeriodSeconds: 1,
    }),
  )
  await kubectl(`wait --for=condition=Ready pod/${name} --timeout=100s`)
  return (await kubectl(`exec ${name} -- cat /data/file`)).trim()
}

beforeAll(async () => {
  lab = await Lab.forTest('acts')
  outside = await OutsideHost.open(lab, ['pebble'])
  const equipment = { images: ['busybox'], flags: ['--dht', 'none', '--site', 'shop'] }
  s1 = await lab.publicServer('s1', 1, equipment)
  s2 = await lab.publicServer('s2', 2, { ...equipment, executable: lastRelease })
  mkdirSync(outside.path('disk'))
  const flags = ['--recovery-key-file', outside.path('key'), '--snapshots', outside.path('disk')]
  await s1.foundWith(lastRelease, flags)
  await s1.up(flags)
  browser = await openBrowser(s1.host)
  visit = await Visit.open(browser, await pageLink(s1))
})

afterEach(() => expect(visit.complaints.splice(0)).toEqual([]))

afterAll(async () => {
  await browser?.close()
  await outside?.close()
  await lab?.close()
})

test('a server joins with a downloaded token, and another token is revoked', async () => {
  await visit.go('servers')
  await visit.click('Add a server')
  await visit.click('Create a join token')
  const [download] = await Promise.all([
    visit.page.waitForEvent('download'),
    visit.page.getByText('Download the token').click(),
  ])
  await inspect('join')
  await visit.confirm('Done')
  chmodSync(await download.path(), 0o600)
  await s2.up(['--join', await download.path()])
  await visit.sees(/^Up$/, row('s2'))
  await s1.token()
  await visit.click('Refresh')
  await visit.click('Revoke')
  await visit.confirm('Revoke')
  await visit.sees('There is no valid join token.')
})

test("a namespace's user runs, suspends and resumes a CronJob on a phone", async () => {
  await kubectl('create cronjob report --image=skein.local/busybox:1 --schedule=@yearly -- true')
  await kubectl('create rolebinding ann --clusterrole=edit --user=ann')
  const ann = await Visit.open(browser, await pageLink(s1, '--user', 'ann'), phone)
  await ann.click('More')
  await ann.sees('CronJobs')
  expect(await ann.inspect('menu')).toEqual([])
  for (const name of ['CronJobs', 'report']) await ann.page.getByRole('link', { name }).click()
  for (const [verb, suspend] of Object.entries({ Suspend: 'true', 'Run now': 'true', Resume: 'false' })) {
    await ann.click(verb)
    await ann.confirm(verb)
    expect(await kubectl('get cronjob/report -o jsonpath={.spec.suspend}')).toBe(suspend)
  }
  await kubectl('wait --for=condition=Complete jobs --all')
  await ann.sees('report-manual-')
  await ann.close()
})

test('snapshots are scheduled, taken and verified', async () => {
  await visit.go('backup')
  await visit.click('Schedule')
  await visit.fill({ Interval: 'often' })
  await visit.click('Save')
  await visit.sees('often', '[role=alert]')
  await visit.fill({ Interval: '6h', keep: '5' })
  await visit.page.getByLabel('Back up volumes').check()
  await inspect('schedule')
  await visit.confirm('Save')
  await visit.sees('every 6h, and the newest 5 are kept. Volumes are backed up')
  await visit.click('Take a backup')
  await visit.confirm('Take')
  await visit.click('Verify')
  await visit.confirm('Verify')
  await visit.page.getByText('How to restore').first().click()
  await visit.sees(/skein backup restore \S+\.snapshot/)
  await visit.confirm('Close')
})

test("another node's volume is backed up, and restored into a new PVC", async () => {
  await apply(s1, folderClaim('stock'))
  await mount('stock', 's2')
  await visit.go('backup')
  await visit.click('Back up', row('default/stock'))
  await visit.confirm('Back up')
  await visit.sees('Backed up', 'table')
  await visit.click('Restore', row('default/stock'))
  for (const [name, error] of Object.entries({ 'a,b': 'lower-case letters', stock: 'exists already' })) {
    await visit.fill({ 'new PVC': name })
    await visit.click('Restore', 'dialog')
    await visit.sees(error, '[role=alert]')
  }
  await inspect('restore')
  await visit.fill({ 'new PVC': 'copy' })
  await visit.confirm('Restore')
  expect(await mount('copy', 's1')).toBe('stock')
})

test("the manual's role lets a user back up, but not restore", async () => {
  const manual = readFileSync(join(import.meta.dir, '../../docs/reference/admin-api.md'), 'utf8')
  await s1.kubectl(['create', '-f', '-'], { stdin: manual.split('```yaml')[1]!.split('```')[0] })
  await kubectl('create clusterrolebinding bob --clusterrole=backup-operator --user=bob')
  const bob = await Visit.open(browser, await pageLink(s1, '--user', 'bob'))
  await bob.go('backup')
  await bob.click('Back up all')
  await bob.confirm('Back up')
  expect(await bob.errors()).toEqual([])
  expect(await bob.page.locator(`${row('default/stock')} button`).allTextContents()).toEqual(['Back up'])
  await bob.close()
})

test('a deleted volume is undeleted, and purged only after its name is typed', async () => {
  await apply(s1, folderClaim('notes'))
  await mount('notes', 's1')
  await kubectl('delete pod/notes pvc/notes')
  await visit.go('volumes')
  await refreshUntil('[aria-label=Trash]')
  await inspect('trash')
  await visit.click('Undelete')
  await visit.fill({ PVC: 'default/back' })
  await visit.confirm('Undelete')
  await visit.page.getByLabel('Trash').waitFor({ state: 'detached' })
  expect(await mount('back', 's1')).toBe('notes')
  await kubectl('delete pod/back pvc/back')
  await refreshUntil('[aria-label=Trash]')
  await visit.click('Purge')
  expect(await isBlocked()).toBe(true)
  await visit.fill({ 'to confirm': 'default/back' })
  await visit.confirm('Purge')
  await visit.page.getByLabel('Trash').waitFor({ state: 'detached' })
})

test('a pool is added, and its removal names the Services that use it', async () => {
  await visit.go('load-balancer')
  await visit.click('Add a pool')
  await visit.fill({ Name: 'shop', Ranges: ' 51.10.0.240-51.10.0.244, 51.10.0.248/30,' })
  await visit.confirm('Add')
  await kubectl('create service loadbalancer web --tcp=8080')
  await visit.sees('51.10.0.24', row('default/web'))
  await inspect('pools')
  await visit.click('Remove')
  await visit.sees('default/web: 51.10.0.24', 'dialog')
  await visit.fill({ 'to confirm': 'shop' })
  await visit.confirm('Remove')
  await visit.sees('There is no pool')
})

test('an issuer is added, signs for an Ingress, and is removed', async () => {
  const directory = await serveAcme(outside, { nodeAddress: '51.10.0.1', rejectedNoncesPercent: 0 })
  await visit.go('site-certificates')
  await visit.click('Add an issuer')
  await visit.fill({ Server: directory, PEM: readFileSync(outside.path('ca.crt'), 'utf8') })
  await visit.page.getByLabel('I accept').check()
  await inspect('issuer')
  await visit.confirm('Add')
  await kubectl('create ingress shop --rule=shop.example.com/*=web:8080,tls --rule=shop.example.com/api*=api:80')
  await refreshUntil(row('shop.example.com'))
  await inspect('certificates')
  await visit.click('Remove')
  await visit.sees('default/shop', 'dialog')
  await visit.confirm('Remove')
  await visit.go('ingress')
  await visit.sees('api:80', row('shop.example.com/api'))
})

test('a receiver is added, tested and removed, and a warning is acknowledged', async () => {
  const received = outside.path('received')
  const script = `Bun.serve({ port: 8099, fetch: async (r) => new Response(String(await Bun.write('${received}', await r.text()))) })`
  await outside.serve(8099, [process.execPath, '-e', script])
  await visit.go('alerts')
  await visit.click('Add a receiver')
  await visit.fill({ Name: 'ops', URL: `http://${outside.address}:8099/hidden`, 'Send after': '1h' })
  await visit.confirm('Add')
  await visit.click('Test')
  await visit.confirm('Send')
  expect(readFileSync(received, 'utf8')).toContain('test')
  mkdirSync(join(s1.dataDirectory, 'manifests'), { recursive: true, mode: 0o700 })
  writeFileSync(join(s1.dataDirectory, 'manifests/broken.yaml'), 'kind: [')
  for (const verb of ['Acknowledge', 'Unacknowledge']) {
    await visit.click(verb, 'li:has-text("manifest-invalid")')
    await visit.confirm(verb)
  }
  await inspect('receivers')
  await visit.click('Remove')
  await visit.confirm('Remove')
  await visit.sees('nobody is alerted')
})

test('the page DNS names lists an Ingress host', async () => {
  await s1.ask('dns', 'add', 'local')
  await kubectl('create ingress till --rule=till.local/*=web:8080')
  await until('the name is known', async () => (await s1.ask('dns', 'list')).includes('till.local'))
  await visit.go('site-dns')
  await visit.sees('till.local', 'table')
})

test('every page is accessible, and fits a phone', async () => {
  for (const route of await visit.routes('nav.side a:not([href^="#/list"])')) {
    await visit.go(route)
    visit.complaints.push(...(await visit.errors()))
    await inspect(`page-${route}`)
  }
})

test('a copied volume fails over when its primary is off', async () => {
  await apply(s1, claim('orders', { storageClassName: 'copied', resources: { requests: { storage: '64Mi' } } }))
  await mount('orders', 's2')
  const described = async () => JSON.parse(await s1.ask('volumes', 'describe', 'default/orders', '--output', 'json'))
  await until('the volume has a copy', async () => (await described()).copies[0]?.takenAt !== undefined)
  await s2.powerOff()
  await visit.go('volumes')
  await refreshUntil('button:text("Fail over")')
  await visit.click('Fail over')
  await visit.sees('default/orders loses all writes after', 'dialog')
  await visit.fill({ 'to confirm': 'default/orders' })
  await inspect('fail-over')
  await visit.confirm('Fail over')
  expect((await described()).primary).toBe('s1')
  await s2.up()
})

test('removing a server shows what is lost, and its volume is then restored in place', async () => {
  await visit.go('servers')
  await visit.click('Remove', row('s2'))
  await visit.sees('the local volume of PVC default/stock', 'dialog')
  await visit.fill({ 'to confirm': 's2' })
  expect(await isBlocked()).toBe(true)
  await visit.page.getByLabel('Give up').check()
  await inspect('remove-server')
  await visit.confirm('Remove')
  expect(await kubectl('get nodes -o name')).toBe('node/s1\n')
  await visit.go('backup')
  await visit.click('Restore', row('default/stock'))
  await visit.page.getByLabel('The volume is lost').check()
  await visit.confirm('Restore')
  expect(await mount('stock', 's1')).toBe('stock')
  const audit = await s1.ask('audit', '--output', 'json')
  expect(audit).toContain('calls/node-drain-remove')
  expect(audit).not.toContain('hidden')
})
