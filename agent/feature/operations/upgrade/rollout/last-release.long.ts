/**
 * The upgrade that users run: the last release's `skein upgrade` installs this build on three voters, under writes. A fourth server
 * is off from before the first upgrade until after the second. The tests build on each other.
 */

import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { knownFeatureLevel, previousFeatureLevel } from '../../../../../mesh/log/codec/feature-level.ts'
import { featureLevelOf } from '../../../../../test/lab/feature-level.ts'
import { expectEncryptedSecrets, expectRestrictedTenant, scheduleIn } from '../../../../../test/lab/migrated.ts'
import { NumberedWriter } from '../../../../../test/lab/numbered-writer.ts'
import { releaseExecutable } from '../../../../../test/lab/other-release.ts'
import type { Server } from '../../../../../test/lab/server.ts'
import { SiteCluster } from '../../../../../test/lab/sites/site-cluster.ts'
import { checksumOf, UpgradeScene } from '../../../../../test/lab/sites/upgrade-scene.ts'
import { until, untilEqual } from '../../../../../test/lab/until.ts'
import { release } from '../../../../framework/release.ts'

setDefaultTimeout(900_000)

const previous = await releaseExecutable()
let cluster: SiteCluster
let scene: UpgradeScene
let writer: NumberedWriter
let next: string
let containers: string
let absent: Server
let running: Server[]
let keptBackups = 12

/** The oldest state that the last release runs: feature level 3, unencrypted Secrets, no safeguards and no `skein-backup`. */
async function startFromOldState(first: Server): Promise<void> {
  await first.foundWith(previous, ['--disable-secrets-encryption'])
  await cluster.start()
  await first.kubectl(['-n', 'kube-system', 'delete', 'configmap', 'skein-safeguards'])
  await first.kubectl(['create', 'secret', 'generic', 'password', '--from-literal=value=sesame'])
  await first.ask('backup', 'schedule', '--every', '6h', '--keep', `${keptBackups}`)
  expect(await featureLevelOf(first)).toBe(3)
}

beforeAll(async () => {
  cluster = await SiteCluster.open('uplast', { nodes: 4, perSite: 4, executable: previous })
  scene = new UpgradeScene(cluster)
  await startFromOldState(scene.first)
  for (const server of cluster.servers) await server.writeKubeconfig()
  await scene.trust()
  next = await scene.release('next')
  const { voters } = await cluster.leadership()
  running = cluster.servers.filter(({ name }) => voters.includes(name))
  absent = cluster.servers.find((server) => !running.includes(server))!
  await scene.first.kubectl(['taint', 'node', absent.name, 'absent=true:NoSchedule'])
  await scene.deployWeb()
  containers = await scene.containerIds()
  await absent.powerOff()
  writer = new NumberedWriter(() => running, 'n')
})

afterAll(async () => {
  await writer?.end()
  await cluster?.close()
})

async function expectWhole(executable: string, level: number): Promise<void> {
  await cluster.untilReady(running)
  expect(await scene.checksums(running)).toEqual([await checksumOf(executable)])
  expect(await scene.containerIds()).toBe(containers)
  const writes = writer.acknowledged.length
  await until('writes continue', () => writer.acknowledged.length > writes)
  for (const server of running) {
    await untilEqual(`the writes that ${server.name} lacks`, () => writer.missingAt(server), [])
    await untilEqual(`the feature level on ${server.name}`, () => featureLevelOf(server), level)
    expect(atob(await server.kubectl(['get', 'secret', 'password', '-o', 'jsonpath={.data.value}']))).toBe('sesame')
    expect(scheduleIn(await server.ask('backup', 'schedule'))).toBe(`every 6h; the newest ${keptBackups} are kept`)
  }
  await expectEncryptedSecrets(scene.first)
  await expectRestrictedTenant(scene.first, `tenant-${writes}`)
}

async function upgrade(): Promise<void> {
  await scene.start(next)
  await scene.until('Upgraded')
  await expectWhole(next, previousFeatureLevel)
  for (const server of running) expect((await server.status())?.version).toBe(release.version)
}

async function keepBackups(count: number): Promise<void> {
  await scene.first.ask('backup', 'schedule', '--keep', `${count}`)
  keptBackups = count
}

test('the last release installs this build, which migrates the cluster and keeps its containers and writes', upgrade)

test('a rollback waits for a voter that is off, and the last release reads what this build wrote', async () => {
  await keepBackups(15)
  const voter = running.find((server) => server !== scene.first)!
  await voter.end('SIGKILL')
  await until('the voter counts as offline', async () =>
    (await scene.first.kubectl(['get', 'node', voter.name])).includes('NotReady'),
  )
  await scene.first.ask('upgrade', 'rollback')
  await scene.until(({ message }) => message.includes('would lose quorum'))
  await voter.start()
  await scene.until('RolledBack')
  await expectWhole(previous, previousFeatureLevel)
})

test('a second upgrade keeps what the last release has changed meanwhile', async () => {
  await keepBackups(20)
  await upgrade()
})

test('the server that was off catches up, and follows the upgrade', async () => {
  await absent.start()
  await scene.until(({ message }) => message === 'all nodes are done')
  running = cluster.servers
  await expectWhole(next, previousFeatureLevel)
})

test('the confirmation raises the level, and ends the rollback', async () => {
  await scene.first.ask('upgrade', 'confirm')
  await expectWhole(next, knownFeatureLevel)
  await expect(scene.first.ask('upgrade', 'rollback')).rejects.toThrow('confirmed')
})
