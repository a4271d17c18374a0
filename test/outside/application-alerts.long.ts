/** Real pods on one node cause application alerts. */
import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pageLink, Visit } from '../dashboard/visit.ts'
import { openBrowser } from '../lab/browser.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { until } from '../lab/until.ts'
import { receivedMessages, serveMail } from './mail-server.ts'
import { OutsideHost } from './outside-host.ts'

const image = 'skein.local/busybox:1'
const disk = mkdtempSync(join(tmpdir(), 'skein-full-'))
await output(['mount', '-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', disk])
writeFileSync(join(disk, 'filler'), Buffer.alloc(1_000_000))
const lab = await Lab.forTest('apps')
const outside = await OutsideHost.open(lab, ['python3-aiosmtpd'])

afterAll(async () => {
  await outside.close()
  await lab.close()
  await output(['umount', disk])
  rmdirSync(disk)
}, 120_000)

const access = { accessModes: ['ReadWriteOnce'], storageClassName: '' }
const container = { name: 'app', image, command: ['false'], volumeMounts: [{ name: 'data', mountPath: '/data' }] }
const podSpec = { containers: [container], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'web' } }] }
const labels = { app: 'web' }
const items = [
  ['v1', 'PersistentVolume', { ...access, capacity: { storage: '1Mi' }, hostPath: { path: disk } }],
  ['v1', 'PersistentVolumeClaim', { ...access, resources: { requests: { storage: '1Mi' } } }],
  ['apps/v1', 'Deployment', { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } }],
  ['batch/v1', 'Job', { backoffLimit: 0, template: { spec: { ...podSpec, restartPolicy: 'Never' } } }],
].map(([apiVersion, kind, spec]) => ({ apiVersion, kind, metadata: { name: 'web' }, spec }))

test('a crash loop, a failed Job and a full volume are alerted, and leave the exit status alone', async () => {
  const server = await lab.publicServer('s1', 1, { images: ['busybox'], flags: ['--dht', 'none'] })
  await serveMail(outside)
  await server.up()
  const manifest = outside.write('objects.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await server.kubectl(['create', '--validate=false', '-f', manifest])
  await server.ask(
    'notify',
    'add',
    'chat',
    '--after',
    '5s',
    '--format',
    'slack',
    '--webhook',
    `http://${outside.address}:8080/hush`,
  )
  const arrives = (words: string) => until(words, () => receivedMessages(outside, words).length > 0, 240_000)
  await arrives('the Job default/web has failed')
  await arrives('the PVC default/web is running out of space')
  await arrives('the Deployment default/web is in a crash loop')
  expect(await server.ask('status', '--strict')).toContain('workload-crash-loop')
  await using browser = await openBrowser(server.host)
  const visit = await Visit.open(browser, await pageLink(server))
  await visit.go('overview')
  await visit.sees('pvc-nearly-full')
  await visit.sees(/^the Job default\/web has failed/)
  expect(await visit.page.getByText('Job default/web has failed').count()).toBe(1)
  await server.kubectl(['annotate', 'deployment', 'web', 'skein.local/alerts=false'])
  await arrives('Resolved: the Deployment default/web')
}, 600_000)
