// Rotation: 9c356873
/**
 * The upgrade that users run: the last release's `skein upgrade` installs this build. SKEIN_GROUP names a commit to start
 * from instead, such as a development build that clusters run.
 */

import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { NumberedWriter } from '../../../../../test/lab/numbered-writer.ts'
import { commitExecutable, releaseExecutable } from '../../../../../test/lab/other-release.ts'
import { SiteCluster } from '../../../../../test/lab/sites/site-cluster.ts'
import { checksumOf, UpgradeScene } from '../../../../../test/lab/sites/upgrade-scene.ts'
import { untilEqual } from '../../../../../test/lab/until.ts'
import { release } from '../../../../framework/release.ts'

setDefaultTimeout(900_000)

const commit = process.env.SKEIN_GROUP
const executable = await (commit ? commitExecutable(commit) : releaseExecutable())
let cluster: SiteCluster
let scene: UpgradeScene
let writer: NumberedWriter
let containers: string

beforeAll(async () => {
  cluster = await SiteCluster.open('uplast', { nodes: 3, perSite: 3, executable })
  await cluster.start()
  for (const server of cluster.servers) await server.writeKubeconfig()
  scene = new UpgradeScene(cluster)
  await scene.trust()
  await scene.deployWeb()
  containers = await scene.containerIds()
  writer = new NumberedWriter(() => cluster.servers, 'n')
})

afterAll(async () => {
  await writer?.end()
  await cluster?.close()
})

async function expectAllToRun(path: string): Promise<void> {
  await cluster.untilReady()
  expect(await scene.checksums()).toEqual([await checksumOf(path)])
  expect(await scene.containerIds()).toBe(containers)
  expect(writer.acknowledged.length).toBeGreaterThan(0)
  for (const server of cluster.servers) await untilEqual('the missing writes', () => writer.missingAt(server), [])
}

test('the last release installs this build, and keeps its containers and writes', async () => {
  const next = await scene.release('next')
  await scene.start(next)
  await scene.until('Upgraded')
  await expectAllToRun(next)
  for (const server of cluster.servers) expect((await server.status())?.version).toBe(release.version)
})

test('a rollback returns to the last release, which reads what this build wrote', async () => {
  await scene.first.ask('upgrade', 'rollback')
  await scene.until('RolledBack')
  await expectAllToRun(executable)
})
