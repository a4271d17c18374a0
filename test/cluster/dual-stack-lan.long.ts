import { afterAll, beforeAll, expect, test } from 'bun:test'
import type { Host } from '../lab/host.ts'
import { addIpv6, FamilyPods, familyFlags, transportOf, useOnlyIpv6 } from '../lab/ip-families.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

let lab: Lab
let router: Host
let s1: Server
let s2: Server
let pods: FamilyPods
const equipment = { flags: ['--dht', 'none'], images: ['busybox'] }

async function expectTransport(from: Server, to: Server, transport: string): Promise<void> {
  await untilEqual('the transport', () => transportOf(from, to), transport)
  for (const family of ['IPv4', 'IPv6'] as const) await pods.untilAllReach([from, to], family)
  expect(await transportOf(to, from)).toBe(transport)
}

async function untilWarnings(server: Server, codes: string[]): Promise<void> {
  const ofNetwork = async () =>
    ((await server.status())?.warnings ?? [])
      .map(({ code }) => code)
      .filter((code) => /^ip-|pod|probe|repair|network/.test(code))
  await untilEqual('the warnings', ofNetwork, codes)
}

beforeAll(async () => {
  lab = await Lab.forTest('duallan')
  ;({ router } = await (await lab.segment()).network('lan', 1, 'plain'))
  s1 = await lab.networkServer('s1', router, 1, 2, equipment)
  s2 = await lab.networkServer('s2', router, 1, 3, equipment)
  await s1.up([...familyFlags.dual, '--mesh-listen', '[::]:6444'])
  await s2.up(['--join', await s1.token()])
  pods = await FamilyPods.deploy(s1, 'web')
}, 300_000)

afterAll(() => lab.close(), 300_000)

test('a route carries both families over an IPv4 network, also while the agent is down', async () => {
  await expectTransport(s1, s2, 'route')
  await s2.end('SIGTERM')
  await pods.untilReaches(s1, s2, 'IPv6')
  await s2.up()
}, 300_000)

test("a new pod's first IPv6 connection works", async () => {
  const wget = `busybox wget -qO- http://[${pods.address(s2, 'IPv6')}]:8080/`
  await s1.kubectl([
    'run',
    'first',
    '--image=skein.local/busybox:1',
    '--restart=Never',
    '--command',
    '--',
    'sh',
    '-c',
    wget,
  ])
  await s1.kubectl(['wait', '--for=jsonpath={.status.phase}=Succeeded', 'pod/first', '--timeout=100s'])
}, 300_000)

test('VXLAN takes over if the network drops IPv6', async () => {
  const rules = 'table bridge lan { chain c { type filter hook forward priority 0; ether type ip6 drop; }; }'
  await router.output(['nft', rules])
  await expectTransport(s1, s2, 'VXLAN')
  await s2.host.output(['sysctl', '-qw', 'net.ipv6.conf.eth0.disable_ipv6=1'])
  await router.output(['nft', 'delete table bridge lan'])
  await expectTransport(s1, s2, 'VXLAN')
}, 300_000)

test("pods pass the host's IPv6 firewall, and a rule that blocks them is reported", async () => {
  await s1.host.output(['nft', 'table ip6 host { chain c { type filter hook forward priority 0; policy drop; }; }'])
  await pods.untilAllReach([s1, s2], 'IPv6')
  await s1.host.output(['nft', 'insert rule ip6 host c ip6 saddr fd10:42::/48 drop'])
  await untilWarnings(s1, ['ip-family-blocked'])
  await s1.host.output(['nft', 'delete table ip6 host'])
  await untilWarnings(s1, [])
}, 300_000)

test('a node on which IPv6 gets disabled goes on with IPv4, and recovers', async () => {
  await s2.host.output(['sysctl', '-qw', 'net.ipv6.conf.all.disable_ipv6=1'])
  await untilWarnings(s2, ['ip-family-unavailable'])
  const single = await FamilyPods.deploy(s1, 'single')
  expect(single.on(s2).status!.podIPs).toHaveLength(1)
  await single.untilAllReach([s1, s2], 'IPv4')
  await s2.host.output(['sysctl', '-qw', 'net.ipv6.conf.all.disable_ipv6=0'])
  await untilWarnings(s2, [])
  await (await FamilyPods.deploy(s1, 'again')).untilAllReach([s1, s2], 'IPv6')
}, 300_000)

test('pods have IPv4 on a host with only IPv6, by route and by tunnel', async () => {
  const s3 = await lab.networkServer('s3', router, 1, 4, equipment)
  await addIpv6(s1.host, 'fd99::1')
  await useOnlyIpv6(s3.host, 'fd99::3')
  await s3.up(['--join', await s1.token()])
  pods = await FamilyPods.deploy(s1, 'three')
  await expectTransport(s1, s3, 'route')
  // These two have no family in common, so s1 relays their link.
  await expectTransport(s2, s3, 'link')
  await s3.end('SIGTERM')
  await s3.up(['--encrypt', 'always'])
  await expectTransport(s1, s3, 'tunnel')
}, 300_000)

test('IPv6 to the outside is masqueraded, and an outside host cannot route to a pod', async () => {
  await addIpv6(router, 'fd99::fe', 'lan')
  // The router has no route to the pods, so its reset arrives only through masquerading.
  const ask = () => pods.sh(s1, 'busybox timeout 3 busybox wget -qO- http://[fd99::fe]:9/')
  await until('the router refuses the port', async () => (await ask()).includes('refused'))
  await router.output(['ip', 'route', 'add', 'fd10:42::/48', 'via', 'fd99::1'])
  const timedOut = 28
  expect(
    (await router.run(['curl', '-sm2', '--noproxy', '*', `http://[${pods.address(s1, 'IPv6')}]:8080/`])).exitCode,
  ).toBe(timedOut)
}, 300_000)
