import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { until } from '../../../test/lab/until.ts'
import { packedNft } from '../nftables/nft-program.ts'
import { Nftables } from '../nftables/nftables.ts'
import { join, Namespace } from '../test/namespace.ts'
import { RawSender } from '../test/raw-packet.ts'
import { testPayload } from '../test/test-payload.ts'
import { readPolicy } from './policy.ts'
import { PolicyRules } from './policy-rules.ts'
import type { PolicyPod } from './policy-table.ts'
import { policyTableName } from './script.ts'
import { RandomCluster } from './test/random-cluster.ts'
import { type Cluster, mayPass, type Packet, type ReferencePod } from './test/reference.ts'

/** A node between two wires: its own pods are on one, all others on the other. */
const own = ['10.42.0.2', '10.42.0.3', '10.42.0.4', '10.42.0.5']
const far = ['10.42.1.2', '10.42.1.3', '10.42.1.4', '192.168.9.2', '192.168.8.2']
const isOwn = (address: string) => own.includes(address)
const log = { ...silentLogger, error: console.error, child: () => log }
const instance = 'test'

let node: Namespace
let pods: Namespace
let others: Namespace
let nftables: Nftables
let rules: PolicyRules
let senders: Record<'own' | 'far', RawSender>
let lastId = 10_000

const openRules = () => new PolicyRules({ nftables, instance, ownServices: ['10.43.0.10'], log })

beforeAll(async () => {
  node = new Namespace('node')
  pods = new Namespace('pods')
  others = new Namespace('others')
  node.sh('sysctl -qw net.ipv4.ip_forward=1')
  node.sh('sysctl -qw net.ipv4.conf.all.send_redirects=0')
  join([node, 'own', '10.98.0.1/24'], [pods, 'eth0', '10.98.0.2/24'])
  join([node, 'far', '10.99.0.1/24'], [others, 'eth0', '10.99.0.2/24'])
  node.sh('ip route add 10.42.0.0/24 via 10.98.0.2')
  for (const network of ['10.42.1.0/24', '192.168.0.0/16']) node.sh(`ip route add ${network} via 10.99.0.2`)
  pods.sh('ip route add default via 10.98.0.1')
  others.sh('ip route add default via 10.99.0.1')
  // What gets through meets nobody: only whether it does is looked at.
  for (const one of [pods, others]) {
    one.sh('nft add table ip quiet')
    one.sh('nft add chain ip quiet c { type filter hook prerouting priority -300 \\; policy drop \\; }')
  }
  node.sh('nft add table ip trace')
  for (const set of ['seen', 'passed'])
    node.sh(`nft add set ip trace ${set} { type inet_service \\; flags dynamic \\; }`)
  node.sh('nft add chain ip trace before { type filter hook forward priority -10 \\; }')
  node.sh('nft add chain ip trace after { type filter hook forward priority 10 \\; }')
  node.sh('nft add rule ip trace after add @passed { th sport }')
  node.sh('nft add rule ip trace before add @seen { th sport }')
  const nft = packedNft(await testPayload())
  nftables = await node.enter(() => Nftables.open({ tables: [policyTableName(instance)], nft }, log))
  // There from the first rule on that tracks connections.
  node.sh('nft add rule ip trace before ct state new')
  node.sh('sysctl -qw net.netfilter.nf_conntrack_checksum=0')
  senders = { own: new RawSender(pods), far: new RawSender(others) }
  rules = openRules()
})

afterAll(async () => {
  await rules?.stop()
  await nftables?.close()
  for (const sender of Object.values(senders ?? {})) sender.close()
  for (const namespace of [node, pods, others]) namespace?.remove()
})

const idsIn = (set: string): Set<number> =>
  new Set([...node.sh(`nft list set ip trace ${set}`).matchAll(/\b(\d{5})\b/g)].map(([text]) => Number(text)))

/** Which of these packets get through the node. */
async function passing(packets: Packet[]): Promise<boolean[]> {
  const ids = packets.map((packet) => {
    senders[isOwn(packet.from) ? 'own' : 'far'].send(packet, ++lastId)
    return lastId
  })
  await until('all packets have come', () => {
    const seen = idsIn('seen')
    return ids.every((id) => seen.has(id))
  })
  const passed = idsIn('passed')
  return ids.map((id) => passed.has(id))
}

const podOf = ({ ports, ...pod }: ReferencePod): PolicyPod => ({
  ...pod,
  isLocal: isOwn(pod.address),
  ports: new Map(ports.map(({ name, protocol, port }) => [`${protocol.toLowerCase()} ${name}`, port])),
})

describe('the kernel', () => {
  test.each(Array.from({ length: 6 }, (_, seed) => seed))(
    'lets through what the documentation says (seed %d)',
    async (seed) => {
      const random = new RandomCluster(seed)
      const cluster: Cluster = { policies: [], namespaces: {}, pods: [] }
      for (const name of random.namespaces) {
        cluster.namespaces[name] = random.labels()
        rules.table.setNamespace(name, cluster.namespaces[name])
      }
      for (let round = 0; round < 5; round++) {
        cluster.pods = [...own, ...far.slice(0, 3)].map((address) => random.pod(address))
        for (const pod of cluster.pods) rules.table.setPod(pod.address, podOf(pod))
        cluster.policies = Array.from({ length: 6 }, (_, index) => random.policy(`p${index}`))
        for (const policy of cluster.policies) rules.table.setPolicy(policy.metadata!.name!, readPolicy(policy))
        await rules.apply()
        const packets = Array.from({ length: 60 }, () => {
          const from = random.pick([...own, ...far])
          return random.packet(from, random.pick(isOwn(from) ? [...own, ...far] : own))
        })
        const expected = packets.map(
          (packet) =>
            (!isOwn(packet.from) || mayPass(cluster, 'Egress', packet)) &&
            (!isOwn(packet.to) || mayPass(cluster, 'Ingress', packet)),
        )
        const found = await passing(packets)
        expect(packets.map((packet, index) => ({ packet, passes: found[index] }))).toEqual(
          packets.map((packet, index) => ({ packet, passes: expected[index] })),
        )
      }
    },
  )
})
