import { afterAll, beforeAll, expect, test } from 'bun:test'
import { messageOf } from '../lab/failure.ts'
import { FamilyPods, transportOf } from '../lab/ip-families.ts'
import { Lab } from '../lab/lab.ts'
import { nodeOf } from '../lab/pod-paths.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'

let lab: Lab
let peer: Server
let edge: Server

beforeAll(async () => {
  lab = await Lab.forTest('dual')
  const { router } = await (await lab.segment()).network('lan', 1, 'plain')
  const equipment = { flags: ['--dht', 'none'], images: ['busybox'] }
  peer = await lab.networkServer('peer', router, 1, 2, equipment)
  edge = await lab.networkServer('edge', router, 1, 3, equipment)
  await edge.host.output(['sysctl', '-qw', 'net.ipv6.conf.all.disable_ipv6=1'])
  await peer.up()
  await edge.start(['--join', await peer.token('--edge')])
  await edge.ready()
}, 300_000)

afterAll(() => lab.close(), 300_000)

test('IPv6 is refused while a host cannot carry it, and nothing changes', async () => {
  await peer.host.output(['ip', 'route', 'add', 'fd10:42:0:7::/64', 'dev', 'eth0'])
  await peer.ask('pool', 'add', 'shop', 'fd10:42:0:9::/120')
  const refusal = await messageOf(peer.ask('ipv6', 'enable'))
  expect(refusal).toContain('peer: the pod range (--cluster-cidr) fd10:42::/48 overlaps the route fd10:42:0:7::/64')
  expect(refusal).toContain('--cluster-cidr fd10:42::/48 overlaps the address pool shop')
  expect(refusal).toContain('edge: IPv6 is disabled')
  expect(await peer.ask('ipv6', 'status')).not.toContain('IPv6')
  expect(await peer.host.output(['sysctl', '-n', 'net.ipv6.conf.all.forwarding'])).toBe('0\n')
}, 300_000)

test('a full peer and an edge node on an IPv4 network gain IPv6 by one command', async () => {
  await edge.host.output(['sysctl', '-qw', 'net.ipv6.conf.all.disable_ipv6=0'])
  expect(await peer.ask('ipv6', 'enable', '--cluster-cidr', 'fd77::/56')).toMatch(
    /edge +ready +10.42.1.0.24, fd77:0:0:1::/,
  )
  expect(await peer.ask('ipv6', 'enable')).toContain('has IPv6 already')
  const pods = await FamilyPods.deploy(peer, 'web')
  expect(pods.on(edge).status!.hostIPs).toEqual([{ ip: '10.44.0.2' }, { ip: 'fd10:44::2' }])
  expect(await pods.sh(edge, 'cat /etc/hosts')).toContain(pods.address(edge, 'IPv6'))
  await untilEqual('the transport', () => transportOf(peer, edge), 'route')
  for (const family of ['IPv4', 'IPv6'] as const) await pods.untilAllReach([peer, edge], family)
  const podCidrs = async () => (await nodeOf(peer, 'edge')).spec!.podCIDRs
  await untilEqual('podCIDRs', podCidrs, ['10.42.1.0/24', 'fd77:0:0:1::/64'])
}, 300_000)

test('uninstalling leaves no IPv6 address, route or device', async () => {
  await edge.remove()
  expect(await edge.host.output(['sh', '-c', 'ip address; ip -6 route; nft list tables'])).not.toMatch(
    /fd77:.*\/(64|128) scope global|^fd77:|fd10:4[34]::|vethsk[sz]|ip6 skein/m,
  )
}, 300_000)
