/** The Service and policy rules of an IPv6-only node with two pods and an outside client, in the kernel. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { closeMemoryApi, openMemoryApi } from '../../api/local/test/memory-api.ts'
import { networkpolicies } from '../../api/schema/generated/resources.ts'
import type { ServiceSpec } from '../../api/schema/generated/types/core-v1.ts'
import type { NetworkPolicyPeer } from '../../api/schema/generated/types/networking-v1.ts'
import type { NodeFacts } from './address/frontend.ts'
import { packedNft } from './nftables/nft-program.ts'
import { DualStackPolicies } from './policy/dual-stack-policies.ts'
import { removalScript } from './policy/script.ts'
import { dnsFrontends } from './services/dns-fallback.ts'
import { serviceFrontends } from './services/service-frontends.ts'
import { ServiceRules } from './services/service-rules.ts'
import { type Echo, echo, sentResets, source, udpClient } from './test/echo.ts'
import { join, Namespace } from './test/namespace.ts'
import { facts as ipv4Facts, log } from './test/service-lab.ts'
import { testPayload } from './test/test-payload.ts'

setDefaultTimeout(120_000)

const facts: NodeFacts = {
  nodeName: 'one',
  nodeAddress: 'fd44::1',
  family: 'IPv6',
  podCidr: 'fd42::/64',
  clusterCidrs: ['fd42::/48'],
  serviceCidr: 'fd43::/112',
  ownServiceAddresses: [],
}
const [a, b, gateway, vip, lan, outside, balanced] = [
  'fd42::a',
  'fd42::b',
  'fd42::1',
  'fd43::80',
  'fd09::1',
  'fd09::2',
  'fd08::1',
]
const dropMs = 300
let node: Namespace
let podA: Namespace
let podB: Namespace
let client: Namespace
let rules: ServiceRules
const servers: Echo[] = []

beforeAll(async () => {
  const withoutDad = (name: string) => {
    const namespace = new Namespace(name)
    namespace.sh('sysctl -qw net.ipv6.conf.default.accept_dad=0')
    return namespace
  }
  node = withoutDad('node6')
  node.sh('sysctl -qw net.ipv6.conf.all.forwarding=1')
  const attach = async (name: string, link: string, address: string, router: string) => {
    const host = withoutDad(`${name}6`)
    join([node, link, `${router}/128 nodad`], [host, 'eth0', `${address}/128 nodad`])
    node.sh(`ip route add ${address} dev ${link}`)
    host.sh(`ip route add ${router} dev eth0; ip route add default via ${router}`)
    servers.push(await host.enter(() => echo(name, address, 8080)))
    return host
  }
  podA = await attach('a', 'vetha', a, gateway)
  podB = await attach('b', 'vethb', b, gateway)
  client = await attach('outside', 'eth0', outside, lan)
  node.sh(`ip route add default via ${outside}`)
  const nft = packedNft(await testPayload())
  rules = await node.enter(() => ServiceRules.open({ facts, instance: 'test', nft, log }))
})

afterAll(async () => {
  await rules?.stop()
  for (const server of servers) server.stop()
  for (const namespace of [node, podA, podB, client]) namespace?.remove()
})

async function serve(addresses: string[], more: ServiceSpec = {}, protocol = 'TCP'): Promise<void> {
  const spec = { type: 'LoadBalancer', clusterIPs: [vip], ports: [{ protocol, port: 80, nodePort: 30080 }], ...more }
  const endpoints = addresses.map((address) => ({ addresses: [address], nodeName: 'one' }))
  const slice = { addressType: 'IPv6', ports: [{ protocol, port: 8080 }], endpoints }
  rules.set(
    'web',
    serviceFrontends({ spec, status: { loadBalancer: { ingress: [{ ip: balanced }] } } }, [slice], facts),
  )
  await rules.apply()
}

test('clients keep their address or are masqueraded, as with IPv4', async () => {
  await serve([a], { externalIPs: ['fd08::2', 'FD08:0::2'] })
  expect(await source(podB, vip, 80)).toBe(`a ${b}`)
  expect(await source(podA, vip, 80)).toBe(`a ${gateway}`)
  expect(await source(client, lan, 30080)).toBe(`a ${gateway}`)
  expect(await source(client, 'fd08::2', 80)).toBe(`a ${gateway}`)
  expect(await source(podA, outside, 8080)).toBe(`outside ${lan}`)
  await serve([a], { externalTrafficPolicy: 'Local' })
  expect(await source(client, balanced, 80)).toBe(`a ${outside}`)
})

test('an unanswered connection is prompted to repeat its SYN', async () => {
  await serve(['fd42::dead'])
  const [resets, response] = [sentResets(podB), source(podB, vip, 80)]
  await serve([a])
  expect(await rules.nftables.forgetUnansweredFlows(['fd42::dead'])).toBe(1)
  expect(await response).toBe(`a ${b}`)
  expect(sentResets(podB)).toBeGreaterThan(resets)
})

test('a Service without endpoints refuses connections', async () => {
  await serve([])
  expect(await source(podA, vip, 80)).toBe('ECONNREFUSED')
  expect(await source(client, lan, 30080)).toBe('ECONNREFUSED')
})

test('source ranges of only IPv4 admit no IPv6 client', async () => {
  await serve([a], { loadBalancerSourceRanges: ['0.0.0.0/0'] })
  expect(await source(client, balanced, 80, dropMs)).toBe('timeout')
  await serve([a], { loadBalancerSourceRanges: ['fd09::/64'] })
  expect(await source(client, balanced, 80)).toStartWith('a ')
})

test('only members reach pods directly, and VXLAN over IPv4 stays guarded', async () => {
  await serve([a])
  expect(await source(client, a, 8080, dropMs)).toBe('timeout')
  const links = [Number.parseInt(node.sh('ip -o link show eth0'), 10)]
  rules.setSenders({ links, sources: [outside, '192.168.9.2'], overlays: ['192.168.9.2'] })
  await rules.apply()
  expect(await source(client, a, 8080)).toBe(`a ${outside}`)
  expect(node.sh('nft list table ip skein-test')).toMatch(/192\.168\.9\.2.*jump guard-overlay/s)
})

test('a UDP flow to a NodePort leaves an endpoint that was removed', async () => {
  const flow = await udpClient(client, lan, 30080)
  await serve([a], {}, 'UDP')
  expect(await flow.ask()).toStartWith('a ')
  await serve([b], {}, 'UDP')
  expect(await flow.ask()).toStartWith('b ')
  flow.close()
})

test('DNS falls back to another node while this node does not listen', async () => {
  const local = {
    serviceAddress: 'fd43::a',
    own: { address: lan, port: 5353 },
    canSeeListeners: await rules.canSeeListeners(),
  }
  rules.set('dns', dnsFrontends(local, [{ address: b, port: 8080, isReady: true, isReachedByKernel: true }]))
  await rules.apply()
  if (local.canSeeListeners) expect(await source(podA, 'fd43::a', 53)).toBe(`b ${a}`)
  servers.push(await node.enter(() => echo('own', lan, 5353)))
  expect(await source(podA, 'fd43::a', 53)).toBe(`own ${a}`)
})

test('session affinity holds, also while the other family is added', async () => {
  await serve([a, b], { sessionAffinity: 'ClientIP' })
  const first = await source(client, balanced, 80)
  rules.addFamily(ipv4Facts)
  await rules.apply()
  expect(node.sh('nft list map ip6 skein-test address-affinity')).toContain(outside)
  for (let count = 0; count < 20; count++) expect(await source(client, balanced, 80)).toBe(first)
})

test.each<[NetworkPolicyPeer, boolean]>([
  [{ podSelector: { matchLabels: { name: 'b' } } }, true],
  [{ ipBlock: { cidr: '0.0.0.0/0' } }, false],
  [{ ipBlock: { cidr: '::/0', except: [`${a}/128`] } }, true],
  [{ ipBlock: { cidr: '::/0', except: [`${b}/128`] } }, false],
])('a policy for %j applies to IPv6 before that family is announced (allowed: %p)', async (peer, isAllowed) => {
  const memory = await openMemoryApi()
  const ingress = [{ from: [peer], ports: [{ port: 'web' }] }]
  await memory.client
    .resource(networkpolicies, 'default')
    .create({ metadata: { name: 'p' }, spec: { podSelector: {}, ingress } })
  const { nftables } = rules
  const policies = new DualStackPolicies({
    client: memory.client,
    nodeName: 'one',
    nftables,
    instance: 'test',
    ownServices: ['10.43.0.1'],
    log,
  })
  try {
    await policies.addFamily('IPv4')
    for (const [name, ip] of Object.entries({ a, b })) {
      const spec = { nodeName: 'one', containers: [{ name, ports: [{ name: 'web', containerPort: 8080 }] }] }
      const pod = { metadata: { name, uid: name, namespace: 'default', labels: { name } }, spec }
      policies.podChanged(pod, { podIPs: [{ ip }] })
      await policies.stand(pod)
    }
    expect(await source(podB, a, 8080, isAllowed ? undefined : dropMs)).toBe(isAllowed ? `a ${b}` : 'timeout')
  } finally {
    await policies.stop()
    await nftables.removeTables(removalScript('test'))
    await closeMemoryApi(memory)
  }
})
