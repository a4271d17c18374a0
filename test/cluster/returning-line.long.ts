import { afterAll, expect, test } from 'bun:test'
import { cutLine, restoreLine } from '../lab/sites/line.ts'
import { RequestStream } from '../lab/sites/request-stream.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { UpgradeScene, webPort } from '../lab/sites/upgrade-scene.ts'
import { until } from '../lab/until.ts'

let cluster: SiteCluster
afterAll(() => cluster?.close(), 300_000)

test("with PreferClose, a site's own pods serve its clients while its line returns", async () => {
  cluster = await SiteCluster.open('return', { nodes: 5, publicMembers: 3, perSite: 2, siteNames: ['shop'] })
  await cluster.start()
  const scene = new UpgradeScene(cluster)
  await scene.deployWeb()
  const kubectl = (...args: string[]) => scene.first.kubectl(args, { timeoutMs: 300_000 })
  const untilReady = (pods: number) =>
    kubectl('wait', 'daemonset/web', `--for=jsonpath={.status.numberReady}=${pods}`, '--timeout=300s')
  const { uplink, number, servers } = cluster.sites.at(-1)!
  for (const { name } of servers) {
    const pod = await kubectl('get', 'pods', `--field-selector=spec.nodeName=${name}`, '-o', 'name')
    await kubectl('exec', pod.trim(), '--', 'sh', '-c', 'printf shop >/www/index.html')
  }
  const urls = [2, 3].map((last) => `http://192.168.${number}.${last}:${webPort}/`)
  await cutLine(uplink)
  await untilReady(3)
  using stream = new RequestStream(uplink, urls, { intervalMs: 20, timeoutMs: 5000 })
  await until('requests are sent', () => stream.since(0).length > 0)
  await restoreLine(uplink)
  await untilReady(5)
  const readyMs = Date.now()
  await until('the earlier requests have ended', () => stream.since(readyMs + 5000).length > 0)
  expect(new Set(stream.since(0).map(({ page }) => page))).toEqual(new Set(['shop']))
}, 900_000)
