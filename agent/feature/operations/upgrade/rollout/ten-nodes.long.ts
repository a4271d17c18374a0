/** The nodes start from the last release, so that the bytes are those of a real delta. */

import { afterAll, expect, test } from 'bun:test'
import { releaseExecutable } from '../../../../../test/lab/other-release.ts'
import { cutLine, restoreLine } from '../../../../../test/lab/sites/line.ts'
import { finishRequests, startRequests } from '../../../../../test/lab/sites/pod-requests.ts'
import { RequestStream } from '../../../../../test/lab/sites/request-stream.ts'
import { SiteCluster } from '../../../../../test/lab/sites/site-cluster.ts'
import { checksumOf, UpgradeScene, webPort } from '../../../../../test/lab/sites/upgrade-scene.ts'
import { readUplinkMeter, resetUplinkMeter } from '../../../../../test/lab/sites/uplink-meter.ts'

const executable = await releaseExecutable()
let cluster: SiteCluster
afterAll(() => cluster?.close(), 600_000)

test('ten nodes in four sites are upgraded under load, and an offline site follows', async () => {
  cluster = await SiteCluster.open('upgrade10', {
    nodes: 10,
    publicMembers: 1,
    perSite: 3,
    siteNames: ['a', 'b', 'c'],
    executable,
  })
  await cluster.start()
  const scene = new UpgradeScene(cluster)
  await scene.trust()
  await scene.deployWeb()
  const next = await scene.release('next')
  const { voters } = (await scene.first.status())!.quorum!
  const shops = cluster.sites.slice(1)
  const offline = shops.find(({ servers }) => !servers.some(({ name }) => voters.includes(name))) ?? shops[2]!
  await cutLine(offline.uplink)
  const online = shops.filter((shop) => shop !== offline)
  const clients = online.map(({ servers }) => servers[0]!.name)
  for (const [index, name] of clients.entries()) {
    const selector = `--field-selector=spec.nodeName=${online[1 - index]!.servers[1]!.name}`
    const far = await scene.first.kubectl(['get', 'pods', selector, '-o', 'jsonpath={.items[0].status.podIP}'])
    await startRequests(scene.first, name, { 'service-by-name': 'http://web/', 'pod-in-other-site': `http://${far}/` })
  }
  const containers = await scene.containerIds()
  for (const { uplink } of cluster.sites) await resetUplinkMeter(uplink)
  using stack = new DisposableStack()
  const streams = shops.map(({ uplink, number }) => {
    const urls = [2, 3, 4].map((last) => `http://192.168.${number}.${last}:${webPort}/`)
    return stack.use(new RequestStream(uplink, urls, { intervalMs: 200, timeoutMs: 5000 }))
  })

  const startMs = performance.now()
  await scene.start(next)
  const { nodes } = await scene.until('Upgraded')
  console.log(`seven nodes took ${Math.round((performance.now() - startMs) / 1000)} s`)
  expect(nodes.filter(({ phase }) => phase === 'Done')).toHaveLength(7)
  await restoreLine(offline.uplink)
  const returnMs = Date.now()
  const end = await scene.until(({ nodes }) => nodes.every(({ phase }) => phase === 'Done'))
  console.log(`the offline site took ${Math.round((Date.now() - returnMs) / 1000)} s`)
  console.table(end.nodes, ['name', 'site', 'role', 'receivedBytes'])

  for (const { number, uplink } of cluster.sites)
    console.log(`site ${number}: ${(await readUplinkMeter(uplink)).bytes} bytes`)
  expect([await scene.checksums(), await scene.containerIds()]).toEqual([[await checksumOf(next)], containers])
  const outcomes = streams.flatMap((stream) => stream.since(0))
  const fromPods = await finishRequests(scene.first, clients)
  console.table(fromPods)
  console.log('NodePort:', outcomes.length, 'requests, longest', Math.max(...outcomes.map((each) => each.durationMs)))
  expect(outcomes.length).toBeGreaterThan(0)
  expect(outcomes.filter((outcome) => outcome.page === undefined)).toEqual([])
  expect(Object.values(fromPods).map(({ failed }) => failed)).toEqual([0, 0])
  await cluster.until('an upgraded node has an idle link', async () => {
    const statuses = await Promise.all(cluster.servers.map((server) => server.status()))
    return statuses.some((status) => status?.links?.some(({ isIdle }) => isIdle))
  })
}, 3_600_000)
