import { afterAll, expect, test } from 'bun:test'
import { cutLine, restoreLine } from '../../../../../test/lab/sites/line.ts'
import { SiteCluster } from '../../../../../test/lab/sites/site-cluster.ts'
import { UpgradeScene } from '../../../../../test/lab/sites/upgrade-scene.ts'
import { readUplinkMeter, resetUplinkMeter } from '../../../../../test/lab/sites/uplink-meter.ts'
import type { Overview } from '../model/rpc.ts'

let cluster: SiteCluster
afterAll(() => cluster?.close(), 300_000)

test('a site that returns downloads the release once', async () => {
  cluster = await SiteCluster.open('upreturn', {
    nodes: 6,
    publicMembers: 3,
    perSite: 3,
    siteNames: ['shop'],
    images: [],
  })
  await cluster.start()
  const [scene, { uplink }] = [new UpgradeScene(cluster), cluster.sites[3]!]
  await scene.trust()
  // The delta must be much larger than the control traffic.
  const next = await scene.release('next', { addedBytes: 50_000_000 })
  await cutLine(uplink)
  await scene.start(next, '--canary', 'n6')
  await scene.until(({ nodes }) => nodes.every(({ site, isOnline }) => site !== 'shop' || !isOnline))
  await resetUplinkMeter(uplink)
  await restoreLine(uplink)
  const isDownloader = ({ site, phase }: Overview['nodes'][number]) => site === 'shop' && phase === 'Downloading'
  const canary = (await scene.until(({ nodes }) => nodes.some(isDownloader))).nodes.find(isDownloader)!.name
  // The canary restarts as soon as it has the file, while its neighbours copy from it.
  await scene.first.kubectl(['patch', 'upgrade/cluster', '--type=merge', '-p', JSON.stringify({ spec: { canary } })])
  const { nodes } = await scene.until(({ nodes }) => nodes.every(({ holds }) => holds?.length))
  const [{ bytes }, deltaBytes] = [await readUplinkMeter(uplink), nodes[0]!.receivedBytes!]
  console.log({ bytes, deltaBytes })
  console.table(nodes, ['name', 'phase', 'receivedBytes'])
  expect(deltaBytes).toBeGreaterThan(50_000_000)
  expect(bytes).toBeLessThan(1.5 * deltaBytes)
}, 600_000)
