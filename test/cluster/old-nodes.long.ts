/**
 * This build beside nodes of release 0.2.0, which has no warning codes, key rotation, revocation, encrypted Secrets or
 * `skein upgrade`. The tests of each cluster build on each other.
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { chmodSync, copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Notification } from '../../agent/feature/operations/alerts/notification.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { messageOf } from '../lab/failure.ts'
import { builtExecutable, Lab } from '../lab/lab.ts'
import { filesWithMarker } from '../lab/marker-search.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { UpgradeScene } from '../lab/sites/upgrade-scene.ts'
import { until } from '../lab/until.ts'
import { OutsideHost } from '../outside/outside-host.ts'
import { keyringOf } from './keys/key-lab.ts'

setDefaultTimeout(900_000)

const old = await releaseExecutable('0.2.0')

async function upgradeByHand(server: Server, executable = builtExecutable): Promise<void> {
  rmSync(server.executable)
  copyFileSync(executable, server.executable)
  chmodSync(server.executable, 0o755)
  await server.end('SIGTERM')
  await server.start()
  await server.ready()
}

describe('learners of 0.2.0', () => {
  const marker = 'marker-of-a-secret-value'
  const equipment = { flags: ['--dht', 'none'], images: [] }
  let lab: Lab
  let scene: UpgradeScene
  let oldServer: (name: string, last: number) => Promise<Server>
  let [first, second, third] = [] as unknown as [Server, Server, Server]
  const createSecret = (name: string) =>
    second.kubectl(['create', 'secret', 'generic', name, `--from-literal=pin=${marker}-${name}`])
  const isUpgradeIncomplete = async () => JSON.stringify(await first.status()).includes('upgrade-incomplete')

  beforeAll(async () => {
    lab = await Lab.forTest('oldlearn')
    first = await lab.publicServer('first', 1, { ...equipment, flags: [...equipment.flags, '--site', 'office'] })
    // In the office, a node of 0.2.0 would get the vote while the first node restarts, and keep it.
    const { router } = await (await lab.segment()).network('shop', 2, 'plain')
    oldServer = (name, last) => lab.networkServer(name, router, 2, last, { ...equipment, executable: old })
    second = await oldServer('second', 2)
    third = await oldServer('third', 3)
    await first.up(['--disable-secrets-encryption'])
    await first.ask('node', 'voters', '1')
    for (const server of [second, third]) await server.up(['--join', await first.token()])
    await createSecret('mixed')
    scene = new UpgradeScene({ servers: [first] })
  })
  afterAll(() => lab?.close())

  test('they prevent the encryption of Secrets and a key rotation', async () => {
    const refusal = 'needs this release on every node: upgrade second, third'
    expect(await messageOf(first.ask('secrets', 'encrypt'))).toContain(refusal)
    expect(await messageOf(first.ask('keys', 'rotate'))).toContain(refusal)
    expect((await keyringOf(first)).format).toBe(1)
  })

  test('skein upgrade finishes without them, and names those that still need an upgrade by hand', async () => {
    await scene.trust()
    const next = await scene.release('next')
    expect(await scene.start(next, '--dry-run')).toMatch(/second .* Manual/)
    await scene.start(next)
    const { message } = await scene.until(
      ({ phase, message }) => phase === 'Upgraded' || message.includes('the leader'),
    )
    expect(message).toBe('install the release by hand on: second, third')
    await upgradeByHand(second, next)
    await scene.until(({ message }) => message === 'install the release by hand on: third')
    expect(await isUpgradeIncomplete()).toBe(true)
  })

  test('a stolen node does not prevent the rotation that locks it out', async () => {
    const lockOut = ['keys', 'rotate', '--stolen', 'third', '--since', 'now', '--retire-after', '0s']
    expect(await first.ask(...lockOut)).toContain('complete')
    expect((await keyringOf(third)).format).toBe(1)
    await third.end('SIGKILL')
    await scene.until(({ message }) => message === 'all nodes are done')
    expect(await isUpgradeIncomplete()).toBe(false)
  })

  test('Secrets can then be encrypted, and stay so after a recovery', async () => {
    expect(await second.ask('secrets', 'encrypt', '--forget-history')).toContain('is erased on: first, second')
    // A graceful stop would hand the vote to the other node, which is to lose its quorum.
    await first.end('SIGKILL')
    await until('the quorum is lost', async () => (await second.status())?.quorum?.hasQuorum === false)
    const { clusterName } = await Bun.file(dataDirectoryAt(second.dataDirectory).assignment).json()
    await second.ask('recover', '--from-this-node', '--cluster-name', clusterName)
    await second.end('SIGTERM')
    await second.up()
    await createSecret('recovered')
    expect(atob(await second.kubectl(['get', 'secret', 'mixed', '-o', 'jsonpath={.data.pin}']))).toBe(`${marker}-mixed`)
    for (const folder of ['operations', 'view', 'audit'])
      expect(filesWithMarker(join(second.dataDirectory, folder), marker)).toEqual([])
    expect(await second.kubectl(['get', '--raw', '/metrics'])).toContain('skein_feature_level 6')
  })

  test('a node of 0.2.0 is now refused before it becomes a member', async () => {
    const late = await oldServer('late', 4)
    await late.start(['--join', await second.token()])
    expect(await late.ended()).not.toBe(0)
    expect(await late.logTail()).toContain('too old for the cluster')
    expect(await second.nodeNames()).toEqual(['second'])
  })
})

describe('voters of 0.2.0 that are upgraded by hand', () => {
  const webhook = `Bun.serve({ hostname: process.env.HOST, port: 8080, async fetch(request) {
    require('node:fs').appendFileSync(process.env.FILE, (await request.text()) + '\\n')
    return new Response()
  } })`
  let cluster: ClusterOfThree
  let outside: OutsideHost
  let [s1, s2, s3] = [] as unknown as [Server, Server, Server]
  const brokenManifests: string[] = []

  const alerts = (kind: 'wrong' | 'over', name = '') =>
    readFileSync(outside.path('arrived'), 'utf8')
      .split('\n')
      .slice(0, -1)
      .flatMap((line) => (JSON.parse(line) as Notification)[kind])
      .filter(({ text }) => text.includes(`${name}.yaml`))

  /** When this alert has arrived, any repetition that was due earlier has arrived too. */
  async function openAlert({ dataDirectory }: Server, name: string): Promise<void> {
    const file = join(dataDirectory, `manifests/${name}.yaml`)
    mkdirSync(join(dataDirectory, 'manifests'), { recursive: true, mode: 0o700 })
    writeFileSync(file, 'kind: [')
    brokenManifests.push(file)
    await until(`the alert about ${name}`, () => alerts('wrong', name).length > 0, 300_000)
  }

  async function expectAlertsToOutlastUpgrade(server: Server): Promise<void> {
    await upgradeByHand(server)
    await openAlert(server, `after-${server.name}`)
    expect([alerts('wrong').length, alerts('over')]).toEqual([brokenManifests.length, []])
  }

  beforeAll(async () => {
    cluster = await ClusterOfThree.open('oldvote', { executable: old, images: [] })
    ;[s1, s2, s3] = cluster.servers as [Server, Server, Server]
    outside = await OutsideHost.open(cluster.lab, [])
    const env = { HOST: outside.address, FILE: outside.write('arrived', '') }
    await outside.serve(8080, [process.execPath, '--eval', webhook], env)
    // Longer than a restart takes: an older coordinator resolves the alerts of a node that starts slowly.
    await s1.ask('notify', 'add', 'chat', '--after', '30s', '--webhook', `http://${outside.address}:8080/`)
    await Promise.all(cluster.servers.map((server) => openAlert(server, `before-${server.name}`)))
  })
  afterAll(async () => {
    await outside?.close()
    await cluster?.close()
  })

  test('no alert is repeated or resolved, under the old coordinator s1 or after its upgrade', async () => {
    for (const server of [s2, s1]) await expectAlertsToOutlastUpgrade(server)
  })

  test('kubeconfigs of both releases work on both, but the last old node prevents a revocation', async () => {
    await s1.kubectl(['get', 'nodes'])
    await Bun.write(s3.kubeconfig, await s1.ask('kubeconfig'))
    await s3.kubectl(['get', 'nodes'])
    await until('both are listed', async () => /unrecorded.*active/s.test(await s2.ask('user', 'list')))
    await s3.ask('log')
    expect(await messageOf(s2.ask('user', 'revoke', 'admin'))).toContain('s3')
  })

  test('after the last upgrade, each alert is resolved once, under the id with which it was sent', async () => {
    await expectAlertsToOutlastUpgrade(s3)
    for (const file of brokenManifests) rmSync(file)
    await until('all are resolved', () => alerts('over').length >= brokenManifests.length, 300_000)
    const ids = (kind: 'wrong' | 'over') => alerts(kind).map(({ id }) => id)
    expect(ids('over').sort()).toEqual(ids('wrong').sort())
    expect(alerts('over').map(({ code }) => code)).toEqual(brokenManifests.map(() => 'manifest-invalid'))
  })

  test('the old kubeconfigs can now be revoked', async () => {
    await s2.ask('user', 'revoke', 'admin')
    for (const server of cluster.servers)
      expect(await messageOf(server.kubectl(['get', 'nodes']))).toContain('logged in')
    await s1.writeKubeconfig()
    await s1.kubectl(['get', 'nodes'])
  })
})
