/** Builds a future release with the next feature level, which this build cannot read. */

import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { knownFeatureLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { buildRelease, type Change } from '../../../../test/lab/other-release.ts'
import { SiteCluster } from '../../../../test/lab/sites/site-cluster.ts'
import { checksumOf, UpgradeScene } from '../../../../test/lab/sites/upgrade-scene.ts'
import { until, untilEqual } from '../../../../test/lab/until.ts'
import { readState } from './switch/state.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-catch-up-'))
let cluster: SiteCluster
afterAll(async () => {
  await cluster?.close()
  rmSync(root, { recursive: true })
}, 300_000)

function buildFutureRelease(): Promise<string> {
  const next = knownFeatureLevel + 1
  const change: Change[] = [
    {
      file: 'mesh/log/codec/feature-level.ts',
      texts: {
        [`knownFeatureLevel = ${knownFeatureLevel}`]: `knownFeatureLevel = ${next}`,
        [`previousFeatureLevel = ${knownFeatureLevel - 1}`]: `previousFeatureLevel = ${knownFeatureLevel}`,
      },
    },
    // The leader would wait ten minutes for the absent node.
    { file: 'mesh/consensus/voter-selection.ts', texts: { 'replaceAfterMs: 600_000': 'replaceAfterMs: 10_000' } },
  ]
  return buildRelease(join(root, 'future'), { change })
}

test('an upgrade survives a power cut, the level waits for confirmation, and a node that was off catches up', async () => {
  const executable = await buildFutureRelease()
  cluster = await SiteCluster.open('catchup', { nodes: 2, publicMembers: 1, images: [] })
  await cluster.start()
  const scene = new UpgradeScene(cluster)
  const [first, absent] = [scene.first, cluster.servers[1]!]
  const stateOf = ({ dataDirectory }: typeof first) => readState(join(dataDirectory, 'upgrade'))
  const level = async () => JSON.parse(await first.ask('storage-format', 'status', '-o', 'json')).featureLevel
  await scene.trust()
  await until('the key is stored', async () => (await stateOf(absent)).trustedKeys?.length === 1)
  await absent.end('SIGTERM')

  const next = await scene.release('next', { executable })
  await scene.start(dirname(next))
  await until('the trial runs', async () => (await stateOf(first)).trial?.starts === 1, 300_000)
  await first.ready()
  await first.powerOff()
  await first.start()
  await scene.until('Upgraded')

  expect(await level()).toBe(knownFeatureLevel)
  await first.ask('upgrade', 'confirm')
  await scene.until('Confirmed')
  await expect(first.ask('upgrade', 'rollback')).rejects.toThrow('is confirmed')
  await untilEqual('the level', level, knownFeatureLevel + 1)

  await absent.start()
  await scene.until(({ nodes }) => nodes.every(({ phase }) => phase === 'Done'))
  expect(await scene.checksums()).toEqual([await checksumOf(next)])
}, 2_400_000)
