import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync } from 'node:fs'
import type { Client } from '../../../../../api/client/client.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { until, untilEqual } from '../../../../../test/lab/until.ts'
import { linesOf } from '../../../../../test/lab/warning-lines.ts'
import type { NetworkAccess } from '../../../../network/network-access.ts'
import { parseApiAddress } from '../../../../network/ownership/api-address.ts'
import { Publications } from '../../../../network/ownership/publications.ts'
import { type Echo, echo, source, udpClient } from '../../../../network/test/echo.ts'
import { join, Namespace } from '../../../../network/test/namespace.ts'
import { signal } from '../../../../payload/processes.ts'
import { bidFrames, readBidFrame, readUnverifiedBidFrame } from '../responder/bid-frames.ts'
import { ResponderFiles } from '../responder/files.ts'
import { Responder } from '../responder/responder.ts'
import { Announcer } from './announcer.ts'

/** One node, and a client whose kernel asks it by ARP and NDP. Several nodes: test/cluster/addresses.long.ts. */
let node: Namespace
let client: Namespace
let leave: () => void
let announcer: Announcer
let server: Echo
const files = new ResponderFiles(`/run/skein-test-${process.pid}-responder`)
const key = new Uint8Array(32)
const spec = { clusterIP: '127.0.0.1', ports: [{ port: 8080 }, { port: 8080, protocol: 'UDP' }] }

beforeAll(async () => {
  node = new Namespace('announcing')
  client = new Namespace('asking')
  join([node, 'eth0', '192.168.9.1/24'], [client, 'eth0', '192.168.9.2/24'])
  node.sh('ip addr add fd09::1/64 dev eth0 nodad; ip route add default via 192.168.9.254')
  client.sh('ip addr add fd09::2/64 dev eth0 nodad')
  // As with a service's address, the node takes what is sent there, and its kernel tells nobody so.
  node.sh(
    'ip addr add 192.168.9.240/32 dev lo; sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2',
  )
  leave = node.stay()
  server = await echo('web', '0.0.0.0', 8080)
  const access: NetworkAccess = {
    publications: new Publications(),
    service: (name) => ({ spec: { ...spec, loadBalancerSourceRanges: name === 'fd09::f1' ? ['fd08::/64'] : [] } }),
    namespace: () => undefined,
    portOwners: () => undefined,
    setPublishedListeners() {},
    surroundings: () => ({ avoided: new Map(), siteNodes: new Set() }),
    slices: () => [],
    // An edge node of another site reports a pool address as its own.
    nodes: () => [
      {
        metadata: { name: 'far', labels: { 'skein.local/edge': 'true', 'skein.local/site': 'far' } },
        status: { addresses: [{ type: 'InternalIP', address: '192.168.9.240' }] },
      },
    ],
    followServices() {},
    admit() {},
    setRouted() {},
    setProxyServing() {},
    isProxyServing: () => true,
    setShuttingDown() {},
    isShuttingDown: () => false,
    followProxy() {},
    areRulesCurrent: () => true,
    async leadHere() {},
  }
  const unused = { client: {} as Client, events: { record() {} }, apiEndpoint: { host: '127.0.0.1', port: 1 } }
  announcer = new Announcer({
    ...unused,
    access,
    files,
    connectionsPath: `${files.directory}/connections`,
    nodeName: 'one',
    keys: () => [key],
    commonKey: key,
    log: silentLogger,
  })
  const all = ['192.168.9.240', 'fd09::f0', 'fd09::f1', '192.168.9.2', '192.168.9.254', '192.168.77.1']
  const addresses = all.map((address) => ({ address, pool: 'shop', services: [address], group: 0 }))
  announcer.set({ addresses, groups: [[{ node: 'one', weight: 0 }]] }, [])
  await untilEqual('it holds those of its network', async () => [...announcer.holders.keys()], all.slice(0, 4))
}, 120_000)

afterAll(async () => {
  await announcer?.stop({ keepsAddresses: false })
  server?.stop()
  leave?.()
  for (const namespace of [node, client]) namespace?.remove()
})

test("a client finds the addresses by ARP and NDP; IPv6 leads to the service's IPv4", async () => {
  expect(await source(client, '192.168.9.240', 8080)).toBe('web 192.168.9.2')
  await untilEqual('TCP', () => source(client, 'fd09::f0', 8080), 'web 127.0.0.1')
  await untilEqual(
    'not of the source ranges',
    async () => (await source(client, 'fd09::f1', 8080, 500)).replace('timeout', ''),
    '',
  )
  const udp = await udpClient(client, 'fd09::f0', 8080)
  await untilEqual('UDP', () => udp.ask(500), 'web 127.0.0.1')
  udp.close()
})

test("the router's address is not announced, and one that another device has is told of", async () => {
  await until('both are told', () => linesOf(announcer.warnings).length === 2)
  expect(linesOf(announcer.warnings)[0]).toStartWith('192.168.9.254 is not announced, since a router has it')
  expect(linesOf(announcer.warnings)[1]).toMatch(/^the device (..:){5}.. uses 192.168.9.2 too/)
})

test('a responder that keeps crashing is reported', async () => {
  const isReported = () => announcer.warnings.some(({ code }) => code === 'address-responder-failing')
  expect(isReported()).toBe(false)
  await until('it is reported', () => {
    const pid = files.runningPid()
    if (pid && !isReported()) signal([pid], 'SIGKILL')
    return isReported() && pid !== undefined && announcer.holders.size > 0
  })
}, 120_000)

test('nothing stays of addresses that are given up', async () => {
  announcer.set({ addresses: [], groups: [] }, [])
  await until('lo is as before', () => !node.sh('ip addr show lo').includes('fd09'))
  await until('no socket is left', () => node.sh('ss -H0') === '')
  await until('no file is left', () => !existsSync(files.directory))
  expect(announcer.warnings).toEqual([])
})

test('edge nodes elect one announcer, which yields to a full peer and takes over when that is silent', async () => {
  node.sh('ip link add lan type bridge; ip link set lan up')
  const address = '192.168.8.240'
  const all = [0, 1, 2].map((n) => {
    node.sh(`ip link add v${n} type veth peer name p${n}; ip link set p${n} master lan up; ip link set v${n} up`)
    const [link] = JSON.parse(node.sh(`ip -j link show v${n}`))
    const self = { node: `n${n}`, hardware: link.address.replaceAll(':', '') }
    const responder = new Responder(link.ifindex, self, [n === 0 ? key : Uint8Array.of(1)], n > 0)
    responder.wish({ wishes: [{ address, weight: 0, canServe: true }], nextHops: [] }, 0)
    return responder
  })
  let nowMs = 0
  const holdersAmong = (running: Responder[]) => async () => {
    for (const endMs = nowMs + 2000; nowMs < endMs; nowMs += 50) for (const one of running) one.step(nowMs)
    return running.map(({ election }) => election.holds(address))
  }
  try {
    const ofEdges = await holdersAmong(all.slice(1))()
    expect(ofEdges.filter(Boolean)).toHaveLength(1)
    await untilEqual('the peer', holdersAmong(all), [true, false, false])
    expect(all[0]!.strangers(nowMs)).toEqual([])
    await untilEqual('the edge node again', holdersAmong(all.slice(1)), ofEdges)
  } finally {
    for (const one of all) one.close()
  }
})

test('bids of another cluster, and damaged ones, are not heard', () => {
  const from = {
    node: 'n'.repeat(253),
    hardware: '020000000001',
    nextHops: ['192.168.100.100', 'fe80::1111:2222:3333:4444'],
  }
  const bids = Array(20).fill({ address: 'fd00:1111:2222:3333:4444:5555:6666:7777', score: 2 ** 52, state: 'leaves' })
  const frames = bidFrames(from, bids, key)
  expect(frames[0]!.length).toBeLessThan(1280)
  expect(frames.flatMap((frame) => readBidFrame(frame, key)!.bids)).toEqual(bids)
  expect(readBidFrame(frames[0]!, Uint8Array.of(1))).toBeUndefined()
  expect(readUnverifiedBidFrame(frames[0]!.subarray(0, 100))).toBeUndefined()
  expect(readBidFrame(bidFrames(from, [{ ...bids[0], score: { toString: 1 } }], key)[0]!, key)).toBeUndefined()
  for (const length of [0, 20, 40]) expect(readBidFrame(frames[0]!.subarray(0, length), key)).toBeUndefined()
})

test('what --api-address takes', () => {
  expect(['192.168.1.10', 'FD00:0::10', '[fd00::10]:443', 'API.example.com'].map(parseApiAddress)).toEqual([
    { host: '192.168.1.10', port: 6443 },
    { host: 'fd00::10', port: 6443 },
    { host: 'fd00::10', port: 443 },
    { host: 'api.example.com', port: 6443 },
  ])
  const bad = ['', '192.168.1.300', '192.168.1.10/24', '127.0.0.1', '0.0.0.0', '10.0.0.1:0', 'https://api', '::']
  expect(bad.filter(parseApiAddress)).toEqual([])
})
