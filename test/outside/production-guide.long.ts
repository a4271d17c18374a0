/** The layout and settings of docs/start/production.md, with a smaller application, and SFTP in place of S3. */
import { expect, test } from 'bun:test'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { ClusterHealth } from '../../agent/feature/operations/cluster-health/shared/health.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import { Shop } from '../lab/sites/shop.ts'
import { OutsideHost } from './outside-host.ts'
import { serveSftp } from './sftp-server.ts'

const labels = { app: 'db' }
const { spec } = scriptPod('db', 'while date >/data/file; do sleep 5; done', {
  mounts: [{ name: 'data', mountPath: '/data' }],
  volumes: [claimed('data')],
})
const database = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
}

test('the production guide passes its site check, and ends with only the risk that it explains', async () => {
  await using undo = new AsyncDisposableStack()
  const shop = await Shop.open('guide', { nodes: 3, publicMembers: 1, siteNames: ['shop'] })
  undo.defer(() => shop.close())
  const { office, cluster } = shop
  const outside = await OutsideHost.open(cluster.lab, ['openssh-client', 'libwrap0'])
  undo.defer(() => outside.close())
  const health = (...flags: string[]) => office.skein(['health', ...flags, '--data-dir', office.dataDirectory])
  async function untilRisks(expected: string): Promise<void> {
    const isListed = async (): Promise<boolean> => {
      await Bun.sleep(2000)
      const { risks, unknown } = JSON.parse((await health('--output', 'json')).stdout) as ClusterHealth
      const codes = risks!.filter(({ accepted }) => !accepted).map(({ code }) => code)
      return unknown.length === 0 && codes.sort().join(' ') === expected
    }
    await shop
      .until(`the risks are [${expected}]`, isListed, 240_000)
      .finally(async () => console.log((await health()).stdout))
  }

  const key = outside.path('recovery-key')
  await office.up(['--site', 'office', '--recovery-key-file', key])
  const token = await office.token('--uses', '2')
  for (const server of shop.servers) await server.up(['--join', token])
  await office.ask('user', 'add', 'alice', '--role', 'cluster-admin', '--out', outside.path('alice'))
  const site = (name: string, home: boolean) => ({
    apiVersion: 'skein.local/v1',
    kind: 'Site',
    metadata: { name },
    spec: { home },
  })
  const retail = {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'retail', labels: { 'skein.local/site': 'shop' } },
  }
  await office.kubectl(['apply', '-f', '-'], { stdin: manifest(site('office', false), site('shop', true), retail) })
  await shop.create(claim('data', { resources: { requests: { storage: '16Mi' } } }), database)
  await untilRisks(
    'no-alert-destination no-backup-destination no-heartbeat protection-unmet recovery-key-on-server single-way-in volume-not-backed-up',
  )
  const [other] = shop.servers
  expect((await other!.skein(['health', '--data-dir', other!.dataDirectory])).stdout).toContain(
    `${key} on ${office.name}`,
  )

  await rm(key)
  const { uplink, number } = cluster.sites[1]!
  const witness = [office.executable, 'witness', 'start', '--directory', join(office.directory, 'witness')]
  undo.use(Bun.spawn(uplink.command(witness), { stdout: 'ignore', stderr: 'ignore' }))
  await shop.until('the witness is set', () =>
    office.ask('witness', 'set', `192.168.${number}.1`, '--site', 'shop').then(() => true),
  )
  const { url, credentials } = await serveSftp(outside)
  await office.ask('backup', 'add-destination', url, '--credentials', outside.write('credentials', credentials))
  const serve = `Bun.serve({ port: 8099, fetch: () => new Response() })`
  undo.use(Bun.spawn(office.host.command([process.execPath, '-e', serve])))
  const receiver = outside.write('receiver', `http://51.10.0.${cluster.siteOf(office).number}:8099/`)
  await office.ask('notify', 'add', 'chat', '--webhook-file', receiver)
  await office.ask('notify', 'add', 'watchdog', '--heartbeat-file', receiver)
  await shop.untilPaired('witness')
  await untilRisks('single-way-in')
  console.log(await office.ask('site', 'check', 'shop'))
  await shop.until('health exits with 0 despite the risk', async () => (await health()).exitCode === 0)
  await office.ask('status', '--strict')

  const mistyped = office.ask('status', '--acknowledge', 'single-way-in', '--subject', 'other')
  await expect(mistyped).rejects.toThrow(`active: single-way-in ${office.name}`)
  expect(await office.ask('status', '--acknowledge', 'single-way-in')).toContain('accepted the risk')
  await office.end('SIGTERM')
  await office.up(['--site', 'office'])
  await untilRisks('')
  await office.ask('status', '--unacknowledge', 'single-way-in')

  const primary = await shop.kubectl(office, 'get', 'pod/db-0', '-o=jsonpath={.spec.nodeName}')
  const standby = shop.servers.find(({ name }) => name !== primary)!
  await shop.powerOff(standby)
  await untilRisks('single-way-in standby-gap')
  expect((await health()).stdout).toContain(`not safe to stop or reboot ${primary}`)
  await shop.powerOn(standby)
  console.log((await health()).stdout)
  await untilRisks('single-way-in')
  expect(await office.ask('site', 'check', 'shop')).toContain('Standby: ready')
}, 1_200_000)
