import { afterAll, beforeAll, expect, test } from 'bun:test'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { until } from '../../../test/lab/until.ts'
import type { NodeFacts } from '../address/frontend.ts'
import { packedNft } from '../nftables/nft-program.ts'
import { removeServiceRules, ServiceRules } from '../services/service-rules.ts'
import { type Echo, echo, source } from '../test/echo.ts'
import { join, Namespace } from '../test/namespace.ts'
import { testPayload } from '../test/test-payload.ts'
import type { AllowRule } from './chain.ts'
import { HostFirewall } from './host-firewall.ts'

/** A pod behind a host whose firewall is made as dockerd, ufw and others make it, and a server beyond. */
let node: Namespace
let pod: Namespace
let outside: Namespace
let rules: ServiceRules
let firewall: HostFirewall
const servers: Echo[] = []
const warnings: string[] = []
const log = { ...silentLogger, warn: (message: string) => void warnings.push(message), child: () => log }
const allowRules = {
  forward: [{ source: '10.42.1.0/24' }, { destination: '10.42.1.0/24' }],
  input: [
    { source: '10.42.1.0/24', destination: '192.168.9.1', protocol: 'udp', port: 53 },
    { protocol: 'udp', port: 8483 },
  ] as AllowRule[],
}
const facts: NodeFacts = {
  nodeName: 'one',
  family: 'IPv4',
  podCidr: '10.42.1.0/24',
  clusterCidrs: ['10.42.0.0/16'],
  serviceCidr: '10.43.0.0/16',
  ownServiceAddresses: [],
}

beforeAll(async () => {
  node = new Namespace('node')
  pod = new Namespace('pod')
  outside = new Namespace('outside')
  node.sh('sysctl -qw net.ipv4.ip_forward=1')
  join([node, 'p', '10.42.1.1/24'], [pod, 'eth0', '10.42.1.2/24'])
  join([node, 'eth0', '192.168.9.1/24'], [outside, 'eth0', '192.168.9.2/24'])
  pod.sh('ip route add default via 10.42.1.1')
  outside.sh('ip route add 10.42.1.0/24 via 192.168.9.1')
  servers.push(await outside.enter(() => echo('outside', '192.168.9.2', 80)))
  const othersChanged = () => firewall?.changed()
  const nft = packedNft(await testPayload())
  rules = await node.enter(() => ServiceRules.open({ facts, instance: 'test', nft, othersChanged, log }))
  // The pod's packets are guarded, too: they come from a device of this node.
  await rules.apply()
  firewall = new HostFirewall({ nftables: rules.nftables, instance: 'test', ...allowRules, log })
})

afterAll(async () => {
  await firewall?.stop()
  await rules?.stop()
  for (const server of servers) server.stop()
  for (const namespace of [node, pod, outside]) namespace?.remove()
})

const reached = () => source(pod, '192.168.9.2', 80, 1000)
const isReached = async () => (await reached()).startsWith('outside')
const forwardChain = 'type filter hook forward priority filter'
/** As iptables-nft makes them, for dockerd. */
const docker = [
  'add table ip filter',
  `add chain ip filter FORWARD { ${forwardChain}; policy drop; }`,
  'add chain ip filter DOCKER-USER',
  'add rule ip filter FORWARD counter jump DOCKER-USER',
  'add rule ip filter DOCKER-USER counter return',
]
const nft = (lines: string[]) => node.sh(`nft "${lines.join('; ')}"`)

test('a chain that drops lets pods through, from before and made anew', async () => {
  nft(docker)
  expect(await reached()).toBe('timeout')
  await firewall.start()
  expect(await isReached()).toBe(true)
  nft(['flush chain ip filter FORWARD'])
  await until('it is put back', isReached)
  nft(['delete table ip filter', ...docker])
  await until('it is put back', isReached)
  expect(node.sh('nft list chain ip filter FORWARD').match(/skein-test/g)).toHaveLength(2)
})

test("what the host's own rules refuse stays refused", async () => {
  nft(['insert rule ip filter DOCKER-USER ip saddr 10.42.1.2 tcp dport 80 drop'])
  expect(await reached()).toBe('timeout')
  nft(['delete table ip filter'])
})

test("a rule that closes the proxy's port to all senders is reported, and stays", async () => {
  const texts = () => firewall.warnings.map(({ text }) => text).join()
  const ports = [80, 443, 8080, 8443].map((port): AllowRule => ({ protocol: 'tcp', port }))
  firewall.admit('proxy', ports)
  nft([
    'add table inet office',
    'add chain inet office input { type filter hook input priority filter; }',
    'add chain inet office user',
    'add rule inet office input iifname lo accept',
    'add rule inet office input jump user',
    'add rule inet office user iifname guests tcp dport 443 drop',
    'add rule inet office user ip saddr 192.168.9.7 tcp dport 443 drop',
    'add rule inet office user tcp dport { 80, 8080 } counter reject',
    'add rule inet office user ip saddr 192.168.9.0/24 tcp dport 8443 accept',
    'add rule inet office user tcp dport 8443 drop',
  ])
  await until('it is reported', () => texts().includes('(tcp 80, tcp 8080, by a rule in inet office input)'))
  expect(node.sh('nft list table inet office')).not.toContain('skein-test')
  nft(['insert rule inet office input iifname wg0 accept'])
  await until('ports that are open to a VPN are not reported', () => texts() === '')
  nft(['delete table inet office'])
  firewall.admit('proxy', [])
})

test('a table of nftables that refuses at its end, for other nodes and this one', async () => {
  nft([
    'add table inet firewall',
    `add chain inet firewall forward { ${forwardChain}; }`,
    'add rule inet firewall forward ct state established accept',
    'add rule inet firewall forward reject',
    'add chain inet firewall input { type filter hook input priority filter; policy drop; }',
  ])
  await until('pods get through', isReached)
  const input = () => node.sh('nft list chain inet firewall input')
  await until('its own DNS is reached', () => input().includes('udp dport 53'))
  // What is there is known again.
  nft(['add table ip other'])
  await Bun.sleep(1500)
  expect(input().match(/skein-test/g)).toHaveLength(2)
})

test('a table that only its owner may change is reported with the rules to add, until they are there', async () => {
  const owner = node.enter(() => Bun.spawn(['nft', '--interactive'], { stdin: 'pipe', stdout: 'ignore' }))
  const tell = (...lines: string[]) => {
    owner.stdin.write(`${lines.join('; ')}\n`)
    owner.stdin.flush()
  }
  try {
    tell(
      'add table inet owned { flags owner; }',
      `add chain inet owned f { ${forwardChain}; }`,
      'add rule inet owned f ip saddr 10.42.1.128/25 accept',
      'add rule inet owned f reject',
    )
    const failures = () => firewall.warnings.filter(({ isHealthCheck }) => isHealthCheck)
    await until('it is reported', () => failures().length > 0)
    expect(await isReached()).toBe(false)
    const { text: message, remedy } = failures()[0]!
    expect(message).toContain('inet owned f')
    const rules = remedy.slice(remedy.indexOf(': ') + 2).split('; ')
    tell(...rules.map((rule) => `insert rule inet owned f ${rule}`))
    await until('it is not reported any more', () => failures().length === 0)
    expect(await isReached()).toBe(true)
  } finally {
    owner.kill()
    await owner.exited
    warnings.length = 0
  }
})

test('a restart keeps the ports of the previous run open, until their owner closes them', async () => {
  const isOpen = (port: number) => node.sh('nft list chain inet firewall input').includes(`tcp dport ${port} `)
  const admit = (...ports: number[]) =>
    firewall.admit(
      'proxy',
      ports.map((port) => ({ protocol: 'tcp', port })),
    )
  admit(80)
  await until('the port is open', () => isOpen(80))
  await firewall.stop()
  firewall = new HostFirewall({ nftables: rules.nftables, instance: 'test', ...allowRules, log })
  await firewall.start()
  expect(isOpen(80)).toBe(true)
  admit(80)
  admit(443)
  await until('the other port is open', () => isOpen(443))
  expect(isOpen(80)).toBe(false)
})

test('nothing is left in the end', async () => {
  const { forward, input } = { forward: [], input: [] }
  await firewall.stop()
  // They would make their table anew.
  await rules.stop()
  await node.enter(() =>
    removeServiceRules({ instance: 'test', log }, (nftables) =>
      new HostFirewall({ nftables, instance: 'test', forward, input, log }).remove(),
    ),
  )
  expect(node.sh('nft list ruleset')).not.toContain('skein')
  expect(warnings.filter((warning) => !warning.includes('changed by another'))).toEqual([])
})
