/** Failover on real agents: three voters in an office, and a shop with two servers. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { failoverStatusCall } from '../../agent/feature/sites/failover/rpc.ts'
import { askNode } from '../../agent/framework/command/running-node.ts'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { leaderOf } from '../lab/leader.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(400_000)
let cluster: SiteCluster
let office: Server
let left: Server
let right: Server

const statusOf = (server: Server) => askNode({ dataDir: server.dataDirectory }, failoverStatusCall)
const stateAt = async (server: Server) => (await statusOf(server)).neighbours[0]?.state
const verdicts = async () => (await statusOf(office)).nodes.map(({ name, verdict }) => `${name} ${verdict}`)
const fetchFrom = async ({ host }: Server, address: string) =>
  (await host.run(['curl', '-sm0.5', '--noproxy', '*', `http://${address}/`])).stdout.trim()

async function nodesOf(app: string, asked = office): Promise<(string | undefined)[]> {
  const pods: Pod[] = JSON.parse(await asked.kubectl(['get', 'pods', '-l', `app=${app}`, '-o', 'json'])).items
  return pods.filter(({ metadata }) => !metadata?.deletionTimestamp).map(({ spec }) => spec?.nodeName)
}

/** One pod on the server, which responds with its own name. Returns the address of its Service. */
async function deploy(app: string, server: Server): Promise<string> {
  const others = cluster.servers.filter((other) => other !== server).map(({ name }) => name)
  const { spec } = scriptPod(app, 'hostname >/tmp/index.html; httpd -f -h /tmp', {
    mounts: [],
    terminationGracePeriodSeconds: 1,
  })
  const [metadata, labels] = [{ name: app }, { app }]
  const template = { metadata: { labels }, spec }
  const stdin = manifest(
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: labels }, strategy: { type: 'Recreate' }, template },
    },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
  )
  await office.kubectl(['cordon', ...others])
  await office.kubectl(['create', '--validate=false', '-f', '-'], { stdin })
  const address = (await office.kubectl(['get', 'service', app, '-o', 'jsonpath={.spec.clusterIP}'])).trim()
  await until(`${app} responds`, async () => (await fetchFrom(server, address)) !== '')
  await office.kubectl(['uncordon', ...others])
  return address
}

async function failOver(app: string, dying: Server, client: Server): Promise<void> {
  const address = await deploy(app, dying)
  const startMs = performance.now()
  await cluster.unplug(dying)
  await dying.powerOff()
  await until(`${app} responds again`, async () => (await fetchFrom(client, address)) !== '', 120_000)
  console.log(`${app}: serving again ${((performance.now() - startMs) / 1000).toFixed(1)} s after the power cut`)
  expect(await nodesOf(app, client)).toBeOneOf(cluster.siteOf(dying).servers.map(({ name }) => [name]))
}

async function powerOn(server: Server): Promise<void> {
  await cluster.plugIn(server)
  await server.up()
  await until('no verdict is left', async () => (await verdicts()).length === 0)
}

beforeAll(async () => {
  cluster = await SiteCluster.open('failover', {
    nodes: 5,
    perSite: 3,
    flags: ['--eviction-hard', 'none'],
  })
  await cluster.start()
  for (const server of cluster.servers) await server.writeKubeconfig()
  office = cluster.servers[0]!
  left = cluster.servers[3]!
  right = cluster.servers[4]!
  await until('the neighbours know each other', async () => (await stateAt(left)) === 'linked')
})

afterAll(() => cluster?.close())

test('a new cluster has fast failover, and refuses wrong settings', async () => {
  expect(await office.ask('failover', 'status')).toContain('enabled in all namespaces')
  expect(await office.ask('failover', 'set', '--lone-node-toleration', 'soon').catch(String)).toContain(
    'expected a duration',
  )
  const patch = ['-n', 'kube-system', 'patch', 'configmap', 'skein-failover', '-p', '{"data":{"enabled":"yes"}}']
  expect(await office.kubectl(patch).catch(String)).toContain('expected true or false')
})

test('an agent that is down for 20 s loses no pod', async () => {
  await deploy('steady', right)
  await right.end('SIGKILL')
  await Bun.sleep(20_000)
  expect([await stateAt(left), await verdicts()]).toEqual(['probing', []])
  await right.up()
  expect(await nodesOf('steady')).toEqual([right.name])
})

test('a shop server loses power, and its neighbour still knows it after a restart without the line', async () => {
  await failOver('shop-server', right, left)
  expect(await verdicts()).toEqual([`${right.name} dead`])
  console.log(await left.ask('failover', 'status'))
  const forward = (value: number) =>
    cluster.siteOf(left).uplink.output(['sh', '-c', `echo ${value} >/proc/sys/net/ipv4/ip_forward`])
  await forward(0)
  await left.end('SIGKILL')
  await left.start()
  await until('it is reported again', async () => (await stateAt(left).catch(String)) === 'silent')
  await forward(1)
  await powerOn(right)
})

test('a server whose own cable is pulled reports nobody', async () => {
  await until('they are linked', async () => (await stateAt(left)) === 'linked' && (await stateAt(right)) === 'linked')
  const port = (state: string) => cluster.siteOf(left).uplink.output(['ip', 'link', 'set', 'host2', state])
  await port('down')
  await until('it warns', async () => JSON.stringify(await left.status()).includes('failover-no-witness'))
  expect([await stateAt(left), await verdicts()]).toEqual(['probing', [`${left.name} dead`]])
  await port('up')
  await until('no verdict is left', async () => (await verdicts()).length === 0)
})

test('the leader loses power', async () => {
  const leader = await leaderOf(cluster.servers)
  await failOver('leader', leader, cluster.siteOf(leader).servers.find((server) => server !== leader)!)
  await powerOn(leader)
})
