/** An idle cluster of three sites with two servers each. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { askNode } from '../../agent/framework/command/running-node.ts'
import { networkTransportsCall } from '../../agent/network/rpc.ts'
import { leaderOf } from '../lab/leader.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { type Site, SiteCluster } from '../lab/sites/site-cluster.ts'
import { SitePods } from '../lab/sites/site-pods.ts'
import { until } from '../lab/until.ts'

let cluster: SiteCluster
let leader: Server
let voters: string[]

beforeAll(async () => {
  cluster = await SiteCluster.open('pairs', { nodes: 6, perSite: 2 })
  await cluster.start()
  await SitePods.start(cluster)
  // A neighbour is watched closely only if it has Service endpoints.
  await cluster.servers[0]!.kubectl(['label', 'pods', '--all', 'app=web'])
  await cluster.servers[0]!.kubectl(['create', 'service', 'clusterip', 'web', '--tcp=80'])
  // A link stays open for two minutes after its last use.
  await Bun.sleep(150_000)
  leader = await leaderOf(cluster.servers)
  voters = (await leader.status())!.quorum!.voters
}, 1_800_000)

afterAll(() => cluster?.close(), 300_000)

async function receivedBy({ uplink }: Site): Promise<number> {
  return JSON.parse(await uplink.output(['ip', '-json', '-stats', 'link', 'show', 'wan']))[0].stats64.rx.bytes
}

test('a large write enters a site once, or once for each voter there', async () => {
  const data = randomBytes(600_000).toString('base64')
  const large = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'large' }, binaryData: { data } }
  const sites = cluster.sites.filter(({ servers }) => !servers.includes(leader))
  const before = await Promise.all(sites.map(receivedBy))
  await leader.kubectl(['create', '--validate=false', '-f', '-'], { stdin: manifest(large) })
  for (const server of cluster.servers) await server.kubectl(['get', 'configmap', 'large'])
  const excess: number[] = []
  for (const [index, site] of sites.entries()) {
    const receivedBytes = (await receivedBy(site)) - before[index]!
    const { length } = site.servers.filter(({ name }) => voters.includes(name))
    console.log(`site ${site.number} with ${length} voters: ${receivedBytes} bytes received`)
    excess.push(receivedBytes / data.length / Math.max(1, length))
  }
  // Compression takes a quarter off base64, so two copies are at least 1.5 times its length.
  expect(Math.max(...excess)).toBeLessThan(1.4)
}, 300_000)

const read = async (server: Server, path: string) => JSON.parse(await server.kubectl(['get', '--raw', path]))
const leaseMs = 40_000

/** Reading a Lease would end the pause of the renewals, so this waits until nothing has been written for a Lease's duration. */
async function untilLeasesHaveExpired(): Promise<void> {
  let [revision, sinceMs] = ['', 0]
  const haveExpired = async () => {
    const { resourceVersion } = (await read(leader, '/api/v1/nodes?resourceVersion=0')).metadata
    if (resourceVersion !== revision) [revision, sinceMs] = [resourceVersion, performance.now()]
    return performance.now() - sinceMs > leaseMs
  }
  await until('the Leases have expired', haveExpired, 300_000)
}

test('a server that is cut off while Leases are paused serves an old Lease and is noticed, and its neighbour accepts writes', async () => {
  const dead = cluster.servers.findLast(({ name }) => !voters.includes(name))!
  const neighbour = cluster.siteOf(dead).servers.find((server) => server !== dead)!
  const isPathDown = async () => {
    const paths = await askNode({ dataDir: neighbour.dataDirectory }, networkTransportsCall, { isPassive: true })
    return paths.some(({ node, isWorking, way }) => node === dead.name && !(isWorking && way.startsWith('route')))
  }
  const isLinkDown = async () =>
    (await neighbour.status())!.links!.some(({ node, state }) => node === dead.name && state === 'connecting')
  const untilReady = (status: string) =>
    leader.kubectl(['wait', `--for=condition=Ready=${status}`, `node/${dead.name}`, '--timeout=200s'], {
      timeoutMs: 210_000,
    })
  await untilLeasesHaveExpired()
  expect([await isPathDown(), await isLinkDown()]).toEqual([false, false])
  await cluster.unplug(dead)
  const cutMs = Date.now()
  const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'
  const [{ spec }] = await Promise.all([
    read(dead, `${leases}/${leader.name}?resourceVersion=0`),
    until('the path is down', isPathDown),
    until('the link is down', isLinkDown),
  ])
  expect(Date.parse(spec.renewTime)).toBeLessThan(cutMs - leaseMs)
  await untilReady('Unknown')
  await neighbour.kubectl(['create', 'configmap', 'afterwards'])
  await cluster.plugIn(dead)
  await untilReady('True')
}, 900_000)
