/** What an administrator and a tenant see of volumes, in commands and in Chromium, while one of two servers fails. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { Browser } from 'playwright-core'
import type { VolumeSummary } from '../../agent/feature/data/volumes/shared/summary.ts'
import { openBrowser } from '../lab/browser.ts'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { pageLink, Visit } from './visit.ts'

setDefaultTimeout(400_000)

let lab: Lab
let s1: Server
let s2: Server
let browser: Browser

const described = async (pvc: string): Promise<VolumeSummary> =>
  JSON.parse(await s1.ask('volumes', 'describe', pvc, '--output', 'json'))
const shows = (server: Server, command: string, pattern: RegExp) =>
  until(`${command} shows ${pattern}`, async () =>
    pattern.test((await server.skein([...command.split(' '), '--data-dir', server.dataDirectory])).stdout),
  )

function run(namespace: string, name: string, storageClassName: string, more = 'exec sleep 100000'): Promise<string> {
  const pod = scriptPod(name, `head -c 20000000 /dev/urandom > /data/file; sync; echo 1 > /data/done; ${more}`, {
    mounts: [{ name, mountPath: '/data' }],
    volumes: [claimed(name)],
    written: '/data/done',
    nodeSelector: { 'kubernetes.io/hostname': 's2' },
    terminationGracePeriodSeconds: 1,
  })
  const stdin = manifest(claim(name, { storageClassName, resources: { requests: { storage: '64Mi' } } }), pod)
  return s1.kubectl(['-n', namespace, 'create', '-f', '-'], { stdin })
}

beforeAll(async () => {
  lab = await Lab.forTest('vols')
  const equipment = { images: ['busybox' as const], flags: ['--dht', 'none', '--site', 'shop'] }
  s1 = await lab.publicServer('s1', 1, equipment)
  s2 = await lab.publicServer('s2', 2, equipment)
  await s1.up()
  await s1.pack([s2])
  await s2.up()
  await s1.kubectl(['create', 'namespace', 'shop'])
  const classes = Object.entries({ often: '1G', slow: '50k' }).map(([name, rate]) => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name },
    provisioner: 'volumes.skein.local',
    volumeBindingMode: 'WaitForFirstConsumer',
    parameters: { every: '3s', rate },
  }))
  await s1.kubectl(['create', '-f', '-'], { stdin: manifest(...classes) })
  await run('default', 'cache', 'local-path')
  await run('shop', 'orders', 'often', 'while sleep 1; do date >> /data/done; sync /data/done; done')
  await run('shop', 'photos', 'slow')
  await run('shop', 'old', 'copied')
  for (const namespace of ['default', 'shop'])
    await s1.kubectl(['-n', namespace, 'wait', '--for=condition=Ready', 'pods', '--all', '--timeout=200s'], {
      timeoutMs: 210_000,
    })
  await s1.kubectl(['-n', 'shop', 'delete', 'pod/old', 'pvc/old'])
})

afterAll(async () => {
  await browser?.close()
  await lab?.close()
})

test('the list and the metrics show usage, copies, a transfer and the trash', async () => {
  await shows(s1, 'volumes list', /shop\/photos .* sent\)[^!]*In the trash:\n.*\n.*shop\/old/)
  console.log(await s1.ask('volumes', 'list'))
  for (const pvc of ['default/cache', 'shop/orders']) expect((await described(pvc)).usedBytes).toBeGreaterThan(19e6)
  expect(await s2.kubectl(['get', '--raw=/metrics'])).toMatch(/skein_volume_copy_lag_seconds\{.*"orders"/)
})

test("the dashboard shows all volumes to an administrator, and a namespace's volumes to its user", async () => {
  browser = await openBrowser(s1.host)
  const admin = await Visit.open(browser, await pageLink(s1))
  await admin.go('volumes')
  for (const text of ['default/cache', 'shop/old', /sent\)/]) await admin.sees(text, 'table')
  expect([...admin.complaints, ...(await admin.inspect('replicated-volumes'))]).toEqual([])
  await s1.kubectl(['-n', 'shop', 'create', 'rolebinding', 'ann', '--clusterrole=view', '--user=ann'])
  const ann = await Visit.open(browser, await pageLink(s1, '--user', 'ann'))
  await ann.go('volumes')
  for (const text of ['shop/orders', 'shop/old']) await ann.sees(text, 'table')
  expect(await ann.page.textContent('main')).not.toContain('cache')
  await browser.close()
})

test('a replicated volume is undeleted and purged', async () => {
  await s1.ask('volumes', 'undelete', 'shop/old', '--pvc', 'shop/back')
  await shows(s1, 'volumes list', /shop\/back +copied +ready/)
  await s1.kubectl(['-n', 'shop', 'delete', 'pvc/back'])
  await shows(s1, 'volumes purge shop/back', /permanently deleted on s2, s1/)
})

test('promote asks first, and the former primary reports its diverged version until that is purged', async () => {
  const promote = (stdin: string) =>
    s1.skein(['volumes', 'promote', 'shop/orders', '--data-dir', s1.dataDirectory], { stdin })
  expect((await promote('y\n')).stderr).toContain('s2 is running')
  // Its pod goes on writing.
  await s2.end('SIGKILL')
  expect((await promote('n\n')).stderr).toContain('nothing was changed')
  const { stdout } = await promote('y\n')
  expect(stdout).toMatch(/shop\/orders loses all writes after [^!]*s1 is now the primary/)
  await s2.up()
  await shows(s2, 'status', /s2 keeps a diverged version of the PVC shop\/orders/)
  console.log(stdout, await s1.ask('volumes', 'describe', 'shop/orders'))
  await s1.ask('volumes', 'purge', 'shop/orders', '--diverged', (await described('shop/orders')).diverged[0]!.snapshot)
  await shows(s1, 'volumes describe shop/orders', /State: +ready/)
})
