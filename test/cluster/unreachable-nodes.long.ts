/**
 * Head office (n1 to n3) and a shop (n4, n5) behind NAT, with a pod of one Service on each node. Prints for how long
 * requests fail on each side. n3 runs the last release, and SKEIN_BAD_LINE=1 degrades the shop's line.
 * SKEIN_CUT_SECONDS prolongs the long cut; 200 outlasts the links' sessions and their memory of failed dials.
 */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { NodeTransport } from '../../agent/network/rpc.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { cutLine, restoreLine } from '../lab/sites/line.ts'
import { RequestStream } from '../lab/sites/request-stream.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'

setDefaultTimeout(600_000)
const isBadLine = process.env.SKEIN_BAD_LINE === '1'
const pace = isBadLine ? { intervalMs: 1000, timeoutMs: 10_000 } : { intervalMs: 200, timeoutMs: 2000 }
const [clusterIp, confined, zoned] = ['http://10.43.0.101', 'http://10.43.0.102', 'http://10.43.0.103']
const [nodePort, ingress, confinedIngress] = ['http://127.0.0.1:30080', 'http://127.0.0.1/', 'http://127.0.0.1/site/']
const [officeBalancer, shopBalancer] = ['http://192.168.1.3:8080', 'http://192.168.2.3:8080']
const lastRelease = await releaseExecutable()
let cluster: SiteCluster
let office: Server
let shop: Server
let neighbour: Server

function objects(): object[] {
  const script = 'mkdir /tmp/site; hostname | tee /tmp/index.html /tmp/site/index.html /tmp/ready; httpd -f -h /tmp'
  const pods = cluster.servers.map(({ name }) => {
    const pod = scriptPod(name, script, { nodeName: name, mounts: [] })
    pod.spec!.containers[0]!.readinessProbe = { httpGet: { path: '/ready', port: 80 }, periodSeconds: 1 }
    return { ...pod, metadata: { name, labels: { app: 'web', zoned: String(name !== shop.name) } } }
  })
  const service = (name: string, url: string, spec: object, annotations = {}) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, annotations },
    spec: { clusterIP: new URL(url).host, selector: { app: 'web' }, ports: [{ port: 80 }], ...spec },
  })
  const paths = Object.entries({ '/': 'web', '/site': 'confined' }).map(([path, name]) => ({
    path,
    pathType: 'Prefix',
    backend: { service: { name, port: { number: 80 } } },
  }))
  return [
    ...pods,
    service('web', clusterIp, { type: 'NodePort', ports: [{ port: 80, nodePort: 30080 }] }),
    service('balanced', 'http://10.43.0.104', { type: 'LoadBalancer', ports: [{ port: 8080, targetPort: 80 }] }),
    service('confined', confined, {}, { 'skein.local/traffic-scope': 'site' }),
    service('zoned', zoned, { selector: { zoned: 'true' }, trafficDistribution: 'PreferSameZone' }),
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'web' },
      spec: { rules: [{ http: { paths } }] },
    },
  ]
}

beforeAll(async () => {
  cluster = await SiteCluster.open('unreach', {
    nodes: 5,
    perSite: 3,
  })
  const [first, second, third, fourth, fifth] = cluster.servers as [Server, Server, Server, Server, Server]
  ;[office, neighbour, shop] = [second, fourth, fifth]
  await first.foundWith(lastRelease)
  await third.install(lastRelease)
  const line = { roundTripMs: 600, lossPercent: 2, bitsPerSecond: 256_000 }
  if (isBadLine) await (await cluster.lab.segment()).degradeUplink(cluster.siteOf(shop).uplink, 2, line)
  await cluster.start()
  for (const { number, servers } of cluster.sites) {
    const zone = `topology.kubernetes.io/zone=zone-${number}`
    await first.kubectl(['label', '--overwrite', 'nodes', ...servers.map(({ name }) => name), zone])
  }
  await neighbour.writeKubeconfig()
  await first.kubectl(['create', '--validate=false', '-f', '-'], { stdin: manifest(...objects()) })
  await first.kubectl(['wait', '--for=condition=Ready', 'pods', '--all', '--timeout=120s'])
  await cluster.until('head office has quorum by itself', async () => {
    return (await first.status())!.quorum!.voters.filter((name) => name < 'n4').length >= 2
  })
})

afterAll(() => cluster?.close())

const pagesOf = (stream: RequestStream, sinceMs: number, url?: string) =>
  [...new Set(stream.since(sinceMs, url).map(({ page }) => page ?? 'failure'))].sort().join(' ')

/** Waits until the recent requests were answered by exactly these pods. */
const untilServedBy = (stream: RequestStream, pods: string, url?: string) =>
  cluster.until(`${pods} answer`, async () => pagesOf(stream, Date.now() - 3 * pace.timeoutMs, url) === pods)

/** Prints the failures since an event, and returns their number. */
function report(event: string, stream: RequestStream, sinceMs: number): number {
  const all = stream.since(sinceMs)
  const failed = all.filter(({ page }) => page === undefined)
  const disturbed = all.filter(({ page, durationMs }) => page === undefined || durationMs >= pace.timeoutMs / 2)
  const times = [...Map.groupBy(disturbed, ({ url }) => url)].map(
    ([url, some]) =>
      `; ${url} failed or slow for ${(Math.max(...some.map(({ beganMs }) => beganMs)) - sinceMs) / 1000} s`,
  )
  console.log(`${event}: ${failed.length} of ${all.length} requests failed${times.join('')}`)
  return failed.length
}

async function setLine(isUp: boolean): Promise<number> {
  await (isUp ? restoreLine : cutLine)(cluster.siteOf(shop).uplink)
  return Date.now()
}

/** Waits until the shop's paths to head office are idle. The path to n3 is left out, since earlier releases may keep it active. */
const untilIdle = () =>
  cluster.until('the paths between the sites are idle', async () => {
    const paths: NodeTransport[] = JSON.parse(await shop.ask('network', '--passive', '--output', 'json'))
    return paths.every(({ node, isIdle }) => isIdle || node >= 'n3')
  })

async function observeCut(
  name: string,
  cutMs: number,
  inOffice: RequestStream,
  inShop: RequestStream,
  meanwhile?: () => Promise<void>,
) {
  await Bun.sleep(3 * pace.timeoutMs)
  await Promise.all([untilServedBy(inOffice, 'n1 n2 n3'), untilServedBy(inShop, 'n4 n5')])
  expect((await shop.status())!.avoidedNodes!.map(({ node }) => node)).toEqual(['n1', 'n2', 'n3'])
  await meanwhile?.()
  report(`${name}, office`, inOffice, cutMs)
  report(`${name}, shop`, inShop, cutMs)
  const returnMs = await setLine(true)
  const failures = Object.entries({ office: inOffice, shop: inShop }).map(async ([side, stream]) => {
    await untilServedBy(stream, 'n1 n2 n3 n4 n5')
    console.log(`return, ${side}: all pods in use after ${(Date.now() - returnMs) / 1000} s`)
    await cluster.servers[0]!.kubectl(['wait', '--for=condition=Ready', 'pods', '--all', '--timeout=150s'])
    await Bun.sleep(3 * pace.timeoutMs)
    return report(`return, ${side}`, stream, returnMs)
  })
  expect(await Promise.all(failures)).toEqual([0, 0])
}

test('a confined Service stays in the site, also behind an Ingress', async () => {
  using stream = new RequestStream(shop.host, [confined, confinedIngress], pace)
  await untilServedBy(stream, 'n4 n5')
  const annotate = neighbour.kubectl(['annotate', 'service', 'web', 'skein.local/traffic-scope=shop'])
  expect(await annotate.catch(String)).toContain('expected "site" or "cluster"')
})

if (isBadLine) {
  test('a bad line is not taken for a cut, even while idle paths open', async () => {
    using inOffice = new RequestStream(office.host, [clusterIp], pace)
    using inShop = new RequestStream(shop.host, [clusterIp], pace)
    const beganMs = Date.now()
    const reasons = new Set<string>()
    await cluster.until('enough requests were made', async () => {
      for (const server of [office, shop]) {
        for (const { node, reason } of (await server.status())!.avoidedNodes!) {
          console.log(`${(Date.now() - beganMs) / 1000} s: ${server.name} avoids ${node}: ${reason}`)
          reasons.add(reason)
        }
      }
      return inShop.since(beganMs).length > 60
    })
    expect(report('bad line, office', inOffice, beganMs) + report('bad line, shop', inShop, beganMs)).toBe(0)
    expect(reasons).not.toContain('silent')
  })
} else {
  test.each(['idle', 'active'])('the first requests after a cut of %s paths succeed within 1 s', async (state) => {
    const hurried = { intervalMs: 100, timeoutMs: 1000 }
    const start = () => [office, shop].map(({ host }) => stack.use(new RequestStream(host, [clusterIp], hurried)))
    using stack = new DisposableStack()
    await cluster.until('no node is avoided', async () => {
      const statuses = await Promise.all([office, shop].map((server) => server.status()))
      return statuses.every((status) => status!.avoidedNodes!.length === 0)
    })
    const running = state === 'active' ? start() : undefined
    if (running) await Promise.all(running.map((stream) => untilServedBy(stream, 'n1 n2 n3 n4 n5')))
    else await untilIdle()
    const cutMs = await setLine(false)
    const streams = running ?? start()
    await cluster.until('40 requests have ended', async () => streams.every((one) => one.since(cutMs).length >= 40))
    const failures = streams.map((stream, index) => report(`${state} cut, ${['office', 'shop'][index]}`, stream, cutMs))
    console.log(
      `slowest: ${streams.map((one) => Math.max(...one.since(cutMs).map(({ durationMs }) => durationMs)))} ms`,
    )
    await setLine(true)
    await Promise.all(streams.map((stream) => untilServedBy(stream, 'n1 n2 n3 n4 n5')))
    expect(failures).toEqual([0, 0])
  })

  test('a cut is noticed on idle paths', async () => {
    await untilIdle()
    const cutMs = await setLine(false)
    using inOffice = new RequestStream(office.host, [clusterIp, nodePort, officeBalancer, ingress], pace)
    using inShop = new RequestStream(shop.host, [clusterIp, nodePort, shopBalancer, ingress], pace)
    await observeCut('idle cut', cutMs, inOffice, inShop)
  })
}

test('a long cut under traffic, in which head office marks the shop’s pods as not ready', async () => {
  using inOffice = new RequestStream(office.host, [clusterIp, nodePort, officeBalancer, ingress], pace)
  using inShop = new RequestStream(shop.host, [clusterIp, nodePort, shopBalancer, ingress, zoned], pace)
  await Promise.all([inOffice, inShop].map((stream) => untilServedBy(stream, 'n1 n2 n3 n4 n5')))
  await observeCut('busy cut', await setLine(false), inOffice, inShop, async () => {
    await cluster.servers[0]!.kubectl(['wait', '--for=condition=Ready=false', 'pod/n4', 'pod/n5', '--timeout=150s'])
    const proxy = () => neighbour.kubectl(['get', '--raw', '/api/v1/namespaces/default/services/web/proxy/'])
    for (let call = 0; call < 6; call++) expect(await proxy()).toMatch(/n[45]/)
    await Bun.sleep(1000 * Number(process.env.SKEIN_CUT_SECONDS ?? 0))
  })
})

test('without quorum, a node follows the readiness of its neighbour’s pod', async () => {
  using stream = new RequestStream(shop.host, [confined], pace)
  await setLine(false)
  await neighbour.kubectl(['exec', 'n4', '--', 'rm', '/tmp/ready'])
  await untilServedBy(stream, 'n5')
  await neighbour.kubectl(['exec', 'n4', '--', 'touch', '/tmp/ready'])
  await untilServedBy(stream, 'n4 n5')
  await setLine(true)
})

test('no request is lost while a neighbour’s agent restarts', async () => {
  using stream = new RequestStream(shop.host, [confined, confinedIngress], pace)
  await untilServedBy(stream, 'n4 n5')
  const beganMs = Date.now()
  await neighbour.end('SIGKILL')
  await untilServedBy(stream, 'n5')
  await neighbour.up()
  await untilServedBy(stream, 'n4 n5')
  expect(report('agent restart', stream, beganMs)).toBe(0)
})

test('PreferSameZone falls back to other zones when the preferred node dies', async () => {
  using stream = new RequestStream(shop.host, [zoned], pace)
  await untilServedBy(stream, 'n4')
  await cluster.unplug(neighbour)
  const beganMs = Date.now()
  await untilServedBy(stream, 'n1 n2 n3')
  report('dead neighbour', stream, beganMs)
})
