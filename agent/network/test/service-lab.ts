import { afterAll, beforeAll } from 'bun:test'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import type { Endpoint, Frontend, NodeFacts } from '../address/frontend.ts'
import { packedNft } from '../nftables/nft-program.ts'
import { ServiceRules } from '../services/service-rules.ts'
import { type Echo, echo, source } from './echo.ts'
import { join, Namespace } from './namespace.ts'
import { testPayload } from './test-payload.ts'

/**
 * One node with two pods, one more pod behind another node, and a client outside: real rules, real traffic. `echo`
 * servers answer with their own name and the address they see.
 */
export const facts: NodeFacts = {
  nodeName: 'one',
  family: 'IPv4',
  podCidr: '10.42.1.0/24',
  clusterCidrs: ['10.42.0.0/16', '10.99.0.0/24'],
  serviceCidr: '10.43.0.0/16',
  ownServiceAddresses: ['10.43.0.1'],
}
export const endpoints: Record<'a' | 'b' | 'far', Endpoint> = {
  a: { address: '10.42.1.2', port: 8080, isLocal: true },
  b: { address: '10.42.1.3', port: 8080, isLocal: true },
  far: { address: '10.42.2.2', port: 8080, isLocal: false },
}

export let node: Namespace
export let podA: Namespace
export let podB: Namespace
export let farPod: Namespace
export let client: Namespace
export let rules: ServiceRules
const servers: Echo[] = []

/** Of the far pod and its node, members as this node is. */
export const farSources = { sources: ['10.42.2.0/24', '10.99.0.2'], overlays: [] }
export const log = { ...silentLogger, error: console.error }

/** Opens the rules, and after a stop again. */
export async function openRules(): Promise<void> {
  const nft = packedNft(await testPayload())
  rules = await node.enter(() => ServiceRules.open({ facts, instance: 'test', nft, log }))
  rules.setSenders({ links: [linkOf('eth1')], ...farSources })
}

export const linkOf = (name: string): number => Number.parseInt(node.sh(`ip -o link show ${name}`), 10)

/** Has the lab from the first test of a file to its last. */
export function useServiceLab(): void {
  beforeAll(async () => {
    node = new Namespace('node')
    podA = new Namespace('pod-a')
    podB = new Namespace('pod-b')
    farPod = new Namespace('far')
    client = new Namespace('client')
    node.sh('sysctl -qw net.ipv4.ip_forward=1')
    for (const [pod, link, address] of [
      [podA, 'vetha', '10.42.1.2'],
      [podB, 'vethb', '10.42.1.3'],
    ] as const) {
      join([node, link], [pod, 'eth0', `${address}/32`])
      node.sh(`sh -c "ip addr add 10.42.1.1/32 dev ${link}; ip route add ${address}/32 dev ${link}"`)
      pod.sh('sh -c "ip route add 10.42.1.1 dev eth0; ip route add default via 10.42.1.1"')
    }
    // The far pod's node is played by the pod itself: 10.99.0.2 is its node address.
    join([node, 'eth1', '10.99.0.1/24'], [farPod, 'eth0', '10.99.0.2/24'])
    farPod.sh('sh -c "ip addr add 10.42.2.2/32 dev lo; ip route add 10.42.1.0/24 via 10.99.0.1"')
    node.sh('ip route add 10.42.2.0/24 via 10.99.0.2')
    join([node, 'eth0', '192.168.9.1/24'], [client, 'eth0', '192.168.9.2/24'])
    client.sh('ip route add default via 192.168.9.1')
    node.sh('ip route add 10.43.0.0/16 dev lo')
    for (const [namespace, name, address] of [
      [podA, 'a', '10.42.1.2'],
      [podB, 'b', '10.42.1.3'],
      [farPod, 'far', '10.42.2.2'],
    ] as const)
      servers.push(await namespace.enter(() => echo(name, address, 8080)))
    servers.push(await client.enter(() => echo('outside', '192.168.9.2', 8080)))
    await openRules()
    await rules.apply()
  })

  afterAll(async () => {
    await rules?.stop()
    for (const server of servers) server.stop()
    for (const namespace of [node, podA, podB, farPod, client]) namespace?.remove()
  })
}

export const vip = '10.43.0.10'
export const tcp = (over: Partial<Frontend> = {}): Frontend => ({
  address: vip,
  protocol: 'tcp',
  port: 80,
  endpoints: [endpoints.a, endpoints.b, endpoints.far],
  scope: 'cluster',
  ...over,
})

export async function serve(...frontends: Frontend[]): Promise<void> {
  rules.set('default/web', frontends)
  await rules.apply()
}

/** Answers of `count` connections, one after the other, as `name client-address`, sorted and without repetitions. */
export async function answers(
  from: Namespace,
  address: string,
  port: number,
  count = 30,
  timeoutMs?: number,
): Promise<string[]> {
  const all: string[] = []
  for (let index = 0; index < count; index++) all.push(await source(from, address, port, timeoutMs))
  return [...new Set(all)].sort()
}
