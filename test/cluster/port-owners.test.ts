/** One node's real rules, the real API with admission, and the leader's controllers, with two tenants and a client outside. */

import { afterAll, afterEach, beforeAll, expect, test } from 'bun:test'
import { join as joinPath } from 'node:path'
import { type Control, startControl } from '../../agent/control/control.ts'
import { addNodes, fakeNode } from '../../agent/control/test/fake-worker.ts'
import { controllers as featureControllers } from '../../agent/feature/network/load-balancer/controller/load-balancers.ts'
import { sshRisks } from '../../agent/feature/network/load-balancer/risks.ts'
import { type Network, startNetwork } from '../../agent/network/network.ts'
import type { NetworkOptions } from '../../agent/network/network-options.ts'
import { reportAnnotation, reportOf } from '../../agent/network/ownership/node-report.ts'
import { type Echo, echo, source } from '../../agent/network/test/echo.ts'
import { join, Namespace } from '../../agent/network/test/namespace.ts'
import { endpointslices, events, namespaces, nodes, pods, services } from '../../api/schema/generated/resources.ts'
import type { ServiceSpec } from '../../api/schema/generated/types/core-v1.ts'
import { systemClock as clock } from '../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../mesh/logger/logger.ts'
import { startTestServer, type TestServer } from '../kubectl/test-server.ts'
import { failureOf } from '../lab/failure.ts'
import { until, untilEqual } from '../lab/until.ts'
import { linesOf } from '../lab/warning-lines.ts'

const [lan, second, vpn] = ['192.168.9.1', '192.168.8.1', '100.64.0.7']
/** Each tenant's pod answers with the name of its namespace. */
const podPorts: Record<string, number> = { shop: 8080, lab: 8081 }
let t: TestServer
let control: Control
let network: Network
let options: NetworkOptions
let node: Namespace
let pod: Namespace
let outside: Namespace
let leave: () => void
const servers: Echo[] = []

beforeAll(async () => {
  t = await startTestServer()
  ;[node, pod, outside] = [new Namespace('n'), new Namespace('p'), new Namespace('o')]
  join([node, 'veth0'], [pod, 'eth0', '10.42.0.2/32'])
  node.sh('sh -c "ip addr add 10.42.0.1/32 dev veth0; ip route add 10.42.0.2/32 dev veth0"')
  pod.sh('sh -c "ip route add 10.42.0.1 dev eth0; ip route add default via 10.42.0.1"')
  // The device of the default route comes last.
  join([node, 'wg0', `${vpn}/24`], [outside, 'wg0', '100.64.0.8/24'])
  join([node, 'eth1', `${second}/24`], [outside, 'eth1', '192.168.8.2/24'])
  join([node, 'eth0', `${lan}/24`], [outside, 'eth0', '192.168.9.2/24'])
  node.sh('ip route add default via 192.168.9.2')
  for (const [name, port] of Object.entries(podPorts)) {
    servers.push(await pod.enter(() => echo(name, '10.42.0.2', port)))
    await t.client.resource(namespaces).create({ metadata: { name } })
  }
  const one = fakeNode('one')
  const addresses = [
    ...['10.44.0.1', vpn, second, lan].map((address) => ({ type: 'InternalIP', address })),
    { type: 'ExternalIP', address: '2001:db8::10' },
  ]
  await addNodes(t.client, [{ ...one, status: { ...one.status, addresses } }])
  const heard = () => new Map([['one', clock.monotonicMs()]])
  control = startControl({
    featureControllers,
    client: t.api.client('system:control'),
    term: 1,
    clock,
    log,
    heard,
    clusterCaPem: 'PEM',
  })
  await control.ready()
  options = {
    client: t.client,
    clock,
    log,
    nodeName: 'one',
    nodeAddress: '10.44.0.1',
    instance: 'test',
    podCidr: '10.42.0.0/24',
    clusterCidr: '10.42.0.0/16',
    serviceCidr: '10.43.0.0/16',
    nodeCidr: '10.44.0.0/16',
    dnsAddress: '10.43.0.10',
    apiServiceAddress: '10.43.0.1',
    clusterDomain: 'cluster.local',
    cniDirectory: joinPath(t.directory, 'cni'),
    stateDirectory: joinPath(t.directory, 'state'),
  }
  leave = node.stay()
  network = await startNetwork(options)
})

afterEach(async () => {
  for (const { metadata } of (await t.client.resource(services).list()).items)
    if (metadata!.namespace! in podPorts) await remove(`${metadata!.namespace}/${metadata!.name}`)
})

afterAll(async () => {
  await network?.stop()
  leave?.()
  await control?.stop()
  await t?.stop()
  for (const server of servers) server.stop()
  for (const namespace of [node, pod, outside]) namespace?.remove()
})

/** As a user without any permission outside of the namespace. */
function named(key: string) {
  const [namespace = '', name = ''] = key.split('/')
  return { namespace, name, all: t.api.client('tenant').resource(services, namespace) }
}

const portsOf = (numbers: number[]) => numbers.map((port) => ({ name: `p${port}`, port }))

async function create(key: string, ports: number[], spec: ServiceSpec = { type: 'LoadBalancer' }) {
  const { namespace, name, all } = named(key)
  await t.client.resource(endpointslices, namespace).create({
    metadata: { name, labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    ports: [...new Set([...ports, 9000])].map((port) => ({ name: `p${port}`, port: podPorts[namespace] })),
    endpoints: [{ addresses: ['10.42.0.2'] }],
  })
  return await all.create({ metadata: { name }, spec: { ports: portsOf(ports), ...spec } })
}

async function remove(key: string): Promise<void> {
  const { namespace, name, all } = named(key)
  await all.delete(name)
  await t.client.resource(endpointslices, namespace).delete(name)
}

async function stateOf(key: string): Promise<string> {
  const { name, all } = named(key)
  const { status } = await all.get(name)
  const refusal = status?.conditions?.find(({ type }) => type === 'skein.local/PortsAvailable')?.message ?? ''
  return `${status?.loadBalancer?.ingress?.map(({ ip }) => ip).join() ?? 'pending'} ${refusal.split(':')[0]}`.trim()
}

const becomes = (key: string, state: string) => untilEqual(key, () => stateOf(key), state)
const answerAt = async (address: string, port: number, from = outside, timeoutMs?: number) =>
  (await source(from, address, port, timeoutMs)).split(' ')[0]
const answers = (address: string, port: number, who: string, from = outside) =>
  untilEqual(`${address}:${port}`, () => answerAt(address, port, from, 500), who)
/** The node has seen the Service, and has refused it. */
const isRemarked = (key: string) =>
  until(`a warning about ${key}`, () => linesOf(network.warnings).some((one) => one.includes(key)))

test('a LoadBalancer shows the IPv4 address of the default route, and answers on every network', async () => {
  await create('shop/web', [8130])
  await becomes('shop/web', lan)
  for (const address of [lan, second, vpn]) await answers(address, 8130, 'shop')
})

test('the oldest claim keeps its port, whatever the names and whichever Service is older', async () => {
  await create('lab/old', [8131])
  await create('shop/web', [9000])
  await answers(lan, 9000, 'shop')
  await create('lab/new', [9000])
  const taken = `TCP port 9000 of ${lan} belongs to the Service shop/web`
  await becomes('lab/new', `pending ${taken}`)
  const forged = { 'skein.local/port-claims': '[{"time":"2000-01-01T00:00:00Z","claims":["TCP/9000"]}]' }
  const edit = { metadata: { annotations: forged }, spec: { ports: portsOf([8131, 9000]) } }
  await named('lab/old').all.patch('old', edit, { type: 'merge' })
  await becomes('lab/old', `${lan} ${taken}`)
  await isRemarked('lab/old')
  expect([await answerAt(lan, 9000), await answerAt(second, 9000), await answerAt(lan, 8131)]).toEqual([
    'shop',
    'shop',
    'lab',
  ])
  const told = async () =>
    (await t.client.resource(events, 'lab').list()).items.filter((one) => one.involvedObject.name === 'new')
  await untilEqual('the events', async () => [...new Set((await told()).map(({ reason }) => reason))], ['PortInUse'])
  await remove('shop/web')
  await becomes('lab/new', lan)
  await answers(lan, 9000, 'lab')
})

test('a program of the host gets its port back when it starts later, until an administrator grants the port', async () => {
  await create('lab/web', [2222])
  await answers(lan, 2222, 'lab')
  servers.push(await echo('host', '0.0.0.0', 2222))
  await answers(lan, 2222, 'host')
  await becomes('lab/web', 'pending TCP port 2222 of the node one is in use by a program of the host')
  const grant = (ports: string | null) =>
    t.client
      .resource(namespaces)
      .patch('lab', { metadata: { annotations: { 'skein.local/allowed-ports': ports } } }, { type: 'merge' })
  expect(await failureOf(grant('ssh'))).toMatchObject({ message: expect.stringContaining('expected ports such as 22') })
  await grant('TCP/2222')
  await answers(lan, 2222, 'lab')
  await grant(null)
  await answers(lan, 2222, 'host')
})

test('externalIPs, NodePorts and hostPorts get neither a cluster IP nor a port of the host', async () => {
  servers.push(await echo('host', '0.0.0.0', 31022))
  const clusterIp = (await create('shop/web', [80], {})).spec!.clusterIP!
  await create('lab/thief', [80], { externalIPs: [clusterIp, '203.0.113.5'] })
  await becomes('lab/thief', `pending ${clusterIp} is in one of the cluster's own ranges`)
  await answers('203.0.113.5', 80, 'lab', node)
  expect(await answerAt(clusterIp, 80, node)).toBe('shop')

  await create('lab/named', [31022], { externalIPs: [second] })
  await create('lab/ported', [80], { type: 'NodePort', ports: [{ name: 'p80', port: 80, nodePort: 31022 }] })
  const containers = [{ name: 'c', image: 'x', ports: [{ containerPort: 8081, hostPort: 31022 }] }]
  const inLab = t.client.resource(pods, 'lab')
  await inLab.create({ metadata: { name: 'direct' }, spec: { nodeName: 'one', containers } })
  await inLab.patch('direct', { status: { phase: 'Running', podIP: '10.42.0.2' } }, { type: 'merge' }, 'status')
  for (const key of ['lab/named', 'lab/ported', 'lab/direct']) await isRemarked(key)
  await becomes('lab/ported', 'pending TCP port 31022 of the node one is in use by a program of the host')
  expect([await answerAt(lan, 31022), await answerAt(second, 31022)]).toEqual(['host', 'host'])
  await inLab.delete('direct', { gracePeriodSeconds: 0 })

  await create('lab/guard', [28480], { externalIPs: [second] })
  await until("the guards' port is reserved", () =>
    /28480.*used by Skein itself/.test(linesOf(network.warnings).join()),
  )
})

test("a pod in the host's network does not take the port from a LoadBalancer of its own namespace", async () => {
  const containers = [{ name: 'c', image: 'x', ports: [{ containerPort: 8443 }] }]
  const spec = { nodeName: 'one', hostNetwork: true, containers }
  await t.client.resource(pods, 'shop').create({ metadata: { name: 'controller' }, spec })
  servers.push(await echo('host', '0.0.0.0', 8443))
  await create('lab/web', [8443])
  await create('shop/web', [8443])
  await becomes('lab/web', 'pending TCP port 8443 of the node one is in use by a program of the host')
  await answers(lan, 8443, 'shop')
})

test("an entrance's socket does not take the port from the LoadBalancer that publishes it", async () => {
  servers.push(await echo('entrance', '0.0.0.0', 2200))
  await create('shop/web', [2200])
  await becomes('shop/web', 'pending TCP port 2200 of the node one is in use by a program of the host')
  expect(network.refusedClaims).toEqual({ Service: 1, Pod: 0 })
  network.access().setPublishedListeners([{ protocol: 'TCP', port: 2200, namespace: 'shop' }])
  await becomes('shop/web', lan)
  await answers(lan, 2200, 'shop')
  expect(network.refusedClaims).toEqual({ Service: 0, Pod: 0 })
})

test('a Service that multiplies to too many rules is refused, or skipped where its endpoints do it', async () => {
  const numbers = Array.from({ length: 1000 }, (_, i) => 1000 + i)
  const externalIPs = Array.from({ length: 200 }, (_, i) => `203.0.113.${i + 1}`)
  const huge = { metadata: { name: 'huge' }, spec: { ports: portsOf(numbers), externalIPs } }
  expect(await failureOf(named('lab/huge').all.create(huge))).toMatchObject({
    message: expect.stringContaining('201000 combinations, and the limit is 10000'),
  })
  const { spec } = await create('lab/wide', numbers.slice(0, 100), {})
  await answers(spec!.clusterIP!, 1000, 'lab', node)
  const endpoints = Array.from({ length: 600 }, (_, i) => ({ addresses: [`10.42.${1 + (i >> 8)}.${i & 255}`] }))
  await t.client.resource(endpointslices, 'lab').patch('wide', { endpoints }, { type: 'merge' })
  await until('the warning', () =>
    linesOf(network.warnings).some((one) => /lab\/wide is not served.*60100 rules/.test(one)),
  )
})

test('no grant takes port 22 from sshd, except for a Service that had it before the upgrade', async () => {
  const annotations = { 'skein.local/allowed-ports': '22' }
  await t.client.resource(namespaces).patch('lab', { metadata: { annotations } }, { type: 'merge' })
  const refused = 'pending TCP port 22 of the node one is in use by a program of the host'
  const risks = async () => sshRisks([await t.client.resource(nodes).get('one')]).risks.map(({ code }) => code)
  await create('lab/git', [22])
  await answers(lan, 22, 'lab')
  servers.push(await echo('sshd', '0.0.0.0', 22))
  await answers(lan, 22, 'sshd')
  await becomes('lab/git', refused)

  await network.stop()
  await untilEqual(
    'the report of release 0.5.0',
    async () => {
      const { keepsSshPort, ...earlier } = reportOf(await t.client.resource(nodes).get('one'))
      const metadata = { annotations: { [reportAnnotation]: JSON.stringify(earlier) } }
      await t.client.resource(nodes).patch('one', { metadata }, { type: 'merge' })
      return stateOf('lab/git')
    },
    lan,
  )
  network = await startNetwork(options)
  await answers(lan, 22, 'lab')
  await untilEqual('the risk', risks, ['ssh-port-taken'])

  await remove('lab/git')
  await untilEqual('no risk', risks, [])
  await create('lab/git', [22])
  await becomes('lab/git', refused)
  await answers(lan, 22, 'sshd')
})

test('--node-ip chooses the only address at which LoadBalancers answer', async () => {
  await network.stop()
  network = await startNetwork({ ...options, host: { nodeIps: [second, '192.168.7.7'] } })
  await create('shop/web', [8132])
  await becomes('shop/web', second)
  await answers(second, 8132, 'shop')
  await answers(lan, 8132, 'ECONNREFUSED')
  await isRemarked('--node-ip 192.168.7.7 is not an address of one')
})
