/** The nodes start from the last release, so that the delta is much larger than the control traffic. */

import { afterAll, expect, test } from 'bun:test'
import { releaseExecutable } from '../../../../../test/lab/other-release.ts'
import { SiteCluster } from '../../../../../test/lab/sites/site-cluster.ts'
import { UpgradeScene } from '../../../../../test/lab/sites/upgrade-scene.ts'
import { readUplinkMeter, resetUplinkMeter } from '../../../../../test/lab/sites/uplink-meter.ts'

const executable = await releaseExecutable()
let cluster: SiteCluster
afterAll(() => cluster?.close(), 300_000)

test('a site that returns downloads the release once', async () => {
  cluster = await SiteCluster.open('upreturn', {
    nodes: 6,
    publicMembers: 3,
    perSite: 3,
    siteNames: ['shop'],
    images: [],
    executable,
  })
  await cluster.start()
  const [scene, { uplink }] = [new UpgradeScene(cluster), cluster.sites[3]!]
  await scene.trust()
  const next = await scene.release('next')
  await uplink.output([
    'nft',
    'add table ip cut; add chain ip cut forward { type filter hook forward priority 0; }; add rule ip cut forward iifname wan drop; add rule ip cut forward oifname wan drop',
  ])
  await scene.start(next, '--canary', 'n6')
  await scene.until(({ nodes }) => nodes.every(({ site, isOnline }) => site !== 'shop' || !isOnline))
  await resetUplinkMeter(uplink)
  await uplink.output(['nft', 'delete table ip cut'])
  const { nodes } = await scene.until(({ nodes }) => nodes.every(({ holds }) => holds?.length))
  const [{ bytes }, deltaBytes] = [await readUplinkMeter(uplink), nodes[0]!.receivedBytes!]
  console.log({ bytes, deltaBytes })
  expect(bytes).toBeLessThan(1.5 * deltaBytes)
}, 400_000)
