/** A real node whose executable and data are on a disk that loses unflushed data. SKEIN_CUTS is the number of cuts. */

import { afterAll, expect, test } from 'bun:test'
import { copyFileSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { output } from '../../../../../test/lab/command.ts'
import { SiteCluster } from '../../../../../test/lab/sites/site-cluster.ts'
import { checksumOf, UpgradeScene } from '../../../../../test/lab/sites/upgrade-scene.ts'
import { readState } from '../switch/state.ts'

const cuts = Number(process.env.SKEIN_CUTS ?? 12)
let cluster: SiteCluster
afterAll(() => cluster?.close(), 300_000)

test('a node is ready after each power cut during upgrades and rollbacks', async () => {
  cluster = await SiteCluster.open('upcuts', { nodes: 1, publicMembers: 1, diskMb: 2000 })
  const scene = new UpgradeScene(cluster)
  const server = scene.first
  const installed = join(server.dataDirectory, 'skein')
  copyFileSync(server.executable, installed)
  rmSync(server.executable)
  symlinkSync(installed, server.executable)
  await cluster.start()
  await scene.trust()
  await output(['sync', '-f', installed])
  const next = await scene.release('next')
  const known = [await checksumOf(installed), await checksumOf(next)]
  await scene.start(next)
  for (let cut = 1; cut <= cuts; cut++) {
    // The disk is written at the start of a trial, and at its end.
    await Bun.sleep((cut % 6 === 0 ? 29_000 : 0) + Math.random() * 7000)
    await server.powerOff()
    const found = ['old', 'new'][known.indexOf(await checksumOf(installed))]
    const { trial } = await readState(join(server.dataDirectory, 'upgrade'))
    expect(found).toBeDefined()
    await server.start()
    await server.ready()
    console.log(`cut ${cut}: ready; ${found} executable, trial starts: ${trial?.starts ?? 'none'}`)
    if (trial && trial.starts < 2) continue
    // The command fails if the node is restarting, and then a trial is under way already.
    await (found === 'old' ? scene.start(next) : server.ask('upgrade', 'rollback')).catch(() => {})
  }
}, 7_200_000)
