/**
 * Alerts that are open while three servers are upgraded from a release without warning codes, and acknowledgements afterwards.
 */
import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { copyFileSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Notification } from '../../agent/feature/operations/alerts/notification.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { messageOf } from '../lab/failure.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { OutsideHost } from '../outside/outside-host.ts'

const today = resolve(import.meta.dir, '../../dist/skein')
const old = await releaseExecutable('0.2.0')

const webhook = `Bun.serve({ hostname: process.env.HOST, port: 8080, async fetch(request) {
  require('node:fs').appendFileSync(process.env.FILE, (await request.text()) + '\\n')
  return new Response()
} })`

const manifestOf = ({ dataDirectory }: Server, name: string) => join(dataDirectory, `manifests/${name}.yaml`)

describe.each([
  ['first', [0, 1, 2]],
  ['last', [2, 1, 0]],
])('the coordinator is upgraded %s', (when, order) => {
  let cluster: ClusterOfThree
  let outside: OutsideHost
  const broken: [Server, string][] = []

  beforeAll(async () => {
    cluster = await ClusterOfThree.open('alerts', { executable: old, images: [] })
    outside = await OutsideHost.open(cluster.lab, [])
    await outside.serve(8080, [process.execPath, '--eval', webhook], {
      HOST: outside.address,
      FILE: outside.write('arrived', ''),
    })
    // Longer than a restart takes: an older coordinator resolves the alerts of a node that starts slowly.
    await cluster.servers[0]!.ask(
      'notify',
      'add',
      'chat',
      '--after',
      '30s',
      '--webhook',
      `http://${outside.address}:8080/`,
    )
  }, 900_000)
  afterAll(async () => {
    await outside?.close()
    await cluster?.close()
  }, 300_000)

  const alerts = (kind: 'wrong' | 'over', name = '') =>
    readFileSync(outside.path('arrived'), 'utf8')
      .split('\n')
      .slice(0, -1)
      .flatMap((line) => (JSON.parse(line) as Notification)[kind])
      .filter(({ text }) => text.includes(`${name}.yaml`))

  function breakManifest(server: Server, name: string): void {
    mkdirSync(join(server.dataDirectory, 'manifests'), { recursive: true, mode: 0o700 })
    writeFileSync(manifestOf(server, name), 'kind: [')
    broken.push([server, name])
  }

  /** When it has arrived, any repetition that was due earlier has arrived too. */
  async function openAlert(server: Server, name: string): Promise<void> {
    breakManifest(server, name)
    await until(`the alert about ${name}`, () => alerts('wrong', name).length > 0, 300_000)
  }

  test('each alert is sent once and resolved once, under the same id', async () => {
    await Promise.all(cluster.servers.map((server) => openAlert(server, `before-${server.name}`)))
    for (const server of order.map((index) => cluster.servers[index]!)) {
      copyFileSync(today, `${server.executable}.new`)
      renameSync(`${server.executable}.new`, server.executable)
      await server.end('SIGTERM')
      await server.start()
      await server.ready()
      await openAlert(server, `after-${server.name}`)
      expect([alerts('wrong').length, alerts('over')]).toEqual([broken.length, []])
    }
    for (const [server, name] of broken) rmSync(manifestOf(server, name))
    await until('all are resolved', () => alerts('over').length >= broken.length, 300_000)
    const ids = (kind: 'wrong' | 'over') =>
      alerts(kind)
        .map(({ id }) => id)
        .sort()
    expect(ids('over')).toEqual(ids('wrong'))
    expect(alerts('over').map(({ code }) => code)).toEqual(broken.map(() => 'manifest-invalid'))
  }, 1_800_000)

  if (when !== 'last') return
  test('an acknowledgement silences an alert through a restart, ends when it clears, and needs quorum', async () => {
    const [s1, s2, s3] = cluster.servers as [Server, Server, Server]
    breakManifest(s2, 'known')
    await until('it is active', async () =>
      ((await s2.status())?.warnings ?? []).some(({ code }) => code === 'manifest-invalid'),
    )
    await s3.ask('status', '--acknowledge', 'manifest-invalid')
    await s1.end('SIGKILL')
    await s1.start()
    await s1.ready()
    await openAlert(s2, 'other')
    expect(alerts('wrong', 'known')).toEqual([])
    expect(await s1.ask('status')).toMatch(/^- acknowledged: \[manifest-invalid \S+known.yaml on s2\]$/m)
    rmSync(manifestOf(s2, 'known'))
    await until('it has ended', async () => (await s2.status())?.acknowledgements?.length === 0, 300_000)
    await openAlert(s2, 'known')
    await Promise.all([s1, s3].map((server) => server.end('SIGKILL')))
    await until('the quorum is lost', async () => (await s2.status())?.quorum?.hasQuorum === false)
    expect(await messageOf(s2.ask('status', '--acknowledge', 'manifest-invalid'))).toContain('has no quorum')
  }, 1_800_000)
})
