/** Release 0.2.0 has no `skein upgrade`. */

import { afterAll, expect, test } from 'bun:test'
import { chmodSync, copyFileSync, rmSync } from 'node:fs'
import { releaseExecutable } from '../../../../../test/lab/other-release.ts'
import { SiteCluster } from '../../../../../test/lab/sites/site-cluster.ts'
import { UpgradeScene } from '../../../../../test/lab/sites/upgrade-scene.ts'

const oldRelease = await releaseExecutable('0.2.0')
let cluster: SiteCluster
afterAll(() => cluster?.close(), 300_000)

test('an upgrade finishes without a node that is too old for it, and warns until that is upgraded by hand', async () => {
  cluster = await SiteCluster.open('upmixed', { nodes: 2, publicMembers: 1, acceptsOldNodes: true })
  const old = cluster.servers[1]!
  const install = (path: string) => {
    rmSync(old.executable)
    copyFileSync(path, old.executable)
    chmodSync(old.executable, 0o755)
  }
  install(oldRelease)
  await cluster.start()
  const scene = new UpgradeScene(cluster)
  const warns = async () => JSON.stringify(await scene.first.status()).includes('upgrade-incomplete')
  await scene.trust()
  const next = await scene.release('next')
  expect(await scene.start(next, '--dry-run')).toMatch(/n2 .* Manual/)
  await scene.start(next)
  expect([(await scene.until('Upgraded')).message, await warns()]).toEqual(['install the release by hand on: n2', true])
  await old.end('SIGTERM')
  install(next)
  await old.start()
  await scene.until(({ message }) => message === 'all nodes are done')
  expect(await warns()).toBe(false)
}, 300_000)
