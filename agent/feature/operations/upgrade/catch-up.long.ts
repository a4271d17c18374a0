/** Builds a release that knows only feature level 3. */

import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { autonomyLabel } from '../../../../api/object/site.ts'
import { knownFeatureLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { buildRelease } from '../../../../test/lab/other-release.ts'
import { SiteCluster } from '../../../../test/lab/sites/site-cluster.ts'
import { checksumOf, UpgradeScene } from '../../../../test/lab/sites/upgrade-scene.ts'
import { until } from '../../../../test/lab/until.ts'
import { readState } from './switch/state.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-catch-up-'))
let cluster: SiteCluster
afterAll(async () => {
  await cluster?.close()
  rmSync(root, { recursive: true })
}, 300_000)

test('an upgrade survives a power cut, the level waits for confirmation, and a node that was off catches up', async () => {
  const texts = { [`knownFeatureLevel = ${knownFeatureLevel}`]: 'knownFeatureLevel = 3' }
  const change = { file: 'mesh/log/codec/feature-level.ts', texts }
  const executable = await buildRelease(join(root, 'old'), { change })
  cluster = await SiteCluster.open('catchup', { nodes: 2, publicMembers: 1, acceptsOldNodes: true, executable })
  await cluster.start()
  const scene = new UpgradeScene(cluster)
  const [first, absent] = [scene.first, cluster.servers[1]!]
  const stateOf = ({ dataDirectory }: typeof first) => readState(join(dataDirectory, 'upgrade'))
  const level = async () => /^skein_feature_level (\d+)/m.exec(await first.kubectl(['get', '--raw', '/metrics']))?.[1]
  await scene.trust()
  await until('the key is stored', async () => (await stateOf(absent)).trustedKeys?.length === 1)
  await absent.end('SIGTERM')

  const next = await scene.release('next')
  await scene.start(dirname(next))
  await until('the trial runs', async () => (await stateOf(first)).trial?.starts === 1, 300_000)
  await first.ready()
  await first.powerOff()
  await first.start()
  await scene.until('Upgraded')

  await first.kubectl(['label', 'namespace', 'default', `${autonomyLabel}=site`])
  await until('the status asks for confirmation', async () =>
    JSON.stringify(await first.status()).includes('upgrade confirm'),
  )
  expect(await level()).toBe('3')
  await first.ask('upgrade', 'confirm')
  await scene.until('Confirmed')
  await expect(first.ask('upgrade', 'rollback')).rejects.toThrow('is confirmed')
  // The leader waits ten minutes for the absent node.
  while ((await level()) === '3') await Bun.sleep(10_000)

  await absent.start()
  await scene.until(({ nodes }) => nodes.every(({ phase }) => phase === 'Done'))
  expect(await scene.checksums()).toEqual([await checksumOf(next)])
}, 2_400_000)
