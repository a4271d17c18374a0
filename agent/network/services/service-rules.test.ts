import { describe, expect, test } from 'bun:test'
import { until } from '../../../test/lab/until.ts'
import type { Endpoint, Frontend } from '../address/frontend.ts'
import { ConntrackNetlink, ipProtocols } from '../netlink/conntrack.ts'
import { families, NetlinkSocket } from '../netlink/socket.ts'
import { echo, sentResets, source, udpClient } from '../test/echo.ts'
import {
  answers,
  client,
  endpoints,
  farPod,
  log,
  node,
  openRules,
  podA,
  podB,
  rules,
  serve,
  tcp,
  useServiceLab,
  vip,
} from '../test/service-lab.ts'
import { removeServiceRules } from './service-rules.ts'
import { type RangeSet, readRangeAges } from './used-ranges.ts'

useServiceLab()

test.each([
  ['UDP flows', {}, 3],
  ['sticky clients', { affinitySeconds: 600 }, 1],
])('at an outside address, %s keep their pod on a node that does not know them', async (_what, more, podCount) => {
  const frontend = tcp({ address: '192.168.77.1', protocol: 'udp', scope: 'external', ...more })
  const flows = await Promise.all(Array.from({ length: 60 }, () => udpClient(client, frontend.address!, 80)))
  const podsOnNewNode = async () => {
    await rules.stop()
    await openRules()
    await serve(frontend)
    const conntrack = node.enter(() => new ConntrackNetlink())
    for (const flow of conntrack.flows(2, ipProtocols.udp)) conntrack.remove(flow)
    conntrack.close()
    const pods: string[] = []
    for (const flow of flows) pods.push((await flow.ask()).split(' ')[0]!)
    return pods
  }
  const first = await podsOnNewNode()
  expect(new Set(first).size).toBe(podCount)
  for (let move = 0; move < 4; move++) expect(await podsOnNewNode()).toEqual(first)
  for (const flow of flows) flow.close()
})

describe('ClusterIP', () => {
  test('an unanswered connection is prompted to repeat its SYN, and reaches another endpoint', async () => {
    const netfilter = node.enter(() => new NetlinkSocket(families.netfilter))
    const ageOf = (set: RangeSet) => readRangeAges(netfilter, 'skein-test', set, 'IPv4').get('10.42.2.0')
    await serve(tcp({ endpoints: [endpoints.far] }))
    await source(podA, vip, 80)
    expect(ageOf('heard-ranges')).toBeLessThanOrEqual(ageOf('dialled-ranges')!)
    farPod.sh('ip address delete 10.42.2.2/32 dev lo')
    try {
      for (const from of [podA, node]) {
        await serve(tcp({ endpoints: [endpoints.far] }))
        const [resets, response] = [sentResets(from), source(from, vip, 80)]
        await serve(tcp({ endpoints: [endpoints.b] }))
        expect(await rules.nftables.forgetUnansweredFlows([endpoints.far.address])).toBe(1)
        expect(await response).toStartWith('b ')
        expect(sentResets(from)).toBeGreaterThan(resets)
      }
      expect(ageOf('heard-ranges')).toBeGreaterThan(ageOf('dialled-ranges')!)
    } finally {
      netfilter.close()
      farPod.sh('ip address add 10.42.2.2/32 dev lo')
    }
  })

  test('leads to every endpoint, and these see the client', async () => {
    await serve(tcp())
    expect(await answers(podA, vip, 80)).toEqual(['a 10.42.1.1', 'b 10.42.1.2', 'far 10.42.1.2'])
    expect((await answers(node, vip, 80)).map((answer) => answer.split(' ')[0])).toEqual(['a', 'b', 'far'])
  })

  test('a client outside the cluster is hidden, so that answers come back', async () => {
    await serve(tcp({ endpoints: [endpoints.far] }))
    expect(await answers(client, vip, 80, 3)).toEqual(['far 10.99.0.1'])
    const address = '10.60.0.7'
    await serve(tcp({ address, endpoints: [endpoints.far], isOfFurtherRange: true }))
    expect(await answers(client, address, 80, 3)).toEqual(['far 10.99.0.1'])
    expect(await answers(podA, address, 80, 1)).toEqual(['far 10.42.1.2'])
  })

  test('without endpoints, or at another port, it is refused at once', async () => {
    await serve(tcp({ endpoints: [] }))
    for (const from of [podA, node]) expect(await answers(from, vip, 80, 1)).toEqual(['ECONNREFUSED'])
    await serve(tcp())
    expect(await answers(podA, vip, 81, 1)).toEqual(['ECONNREFUSED'])
    expect(await answers(podA, '10.43.7.7', 80, 1)).toEqual(['ECONNREFUSED'])
  })

  test('an internal policy Local without local endpoints drops', async () => {
    await serve(tcp({ endpoints: [], dropWhenEmpty: true }))
    expect(await answers(podA, vip, 80, 1, 500)).toEqual(['timeout'])
  })

  test('what only some clients may ask for is not there for others', async () => {
    const onlyFrom = ['10.42.1.2/32']
    await serve(tcp({ endpoints: [endpoints.far], onlyFrom }))
    expect(await answers(podA, vip, 80, 1)).toEqual(['far 10.42.1.2'])
    expect(await answers(podB, vip, 80, 1)).toEqual(['ECONNREFUSED'])
  })
})

describe("a service that is this node's own process", () => {
  const own = { address: '10.99.0.1', port: 28453 }
  const frontends = (fallbacks: Endpoint[]): Frontend[] =>
    (['tcp', 'udp'] as const).map((protocol) => ({
      address: vip,
      protocol,
      port: 53,
      endpoints: fallbacks,
      scope: 'cluster',
      own,
    }))

  test('answers pods and the host, whoever else of the host has its port', async () => {
    const other = await node.enter(() => echo('other', '0.0.0.0', 53))
    const process = await node.enter(() => echo('own', own.address, own.port))
    await serve(...frontends([endpoints.far]))
    expect(await answers(podA, vip, 53, 3)).toEqual(['own 10.42.1.2'])
    expect((await answers(node, vip, 53, 3)).map((answer) => answer.split(' ')[0])).toEqual(['own'])
    expect((await answers(podA, '10.99.0.1', 53, 1))[0]).toStartWith('other')
    for (const from of [podA, node]) {
      const asked = await udpClient(from, vip, 53)
      expect(await asked.ask()).toStartWith('own')
      asked.close()
    }
    process.stop()
    other.stop()
  })

  test('is stood in for while it does not listen; without anybody questions wait', async () => {
    await serve(...frontends([endpoints.far]))
    expect(await answers(podA, vip, 53, 3)).toEqual(['far 10.42.1.2'])
    const asked = await udpClient(podA, vip, 53)
    expect(await asked.ask()).toBe('far 10.42.1.2')
    asked.close()
    await serve(...frontends([]))
    expect(await answers(podA, vip, 53, 1, 500)).toEqual(['timeout'])
  })
})

describe('session affinity', () => {
  const sticky = (list: Endpoint[], over: Partial<Frontend> = {}) =>
    tcp({ endpoints: list, affinitySeconds: 100, ...over })

  test('a client keeps its endpoint, also while others come and go', async () => {
    await serve(sticky([endpoints.a, endpoints.b, endpoints.far]))
    const first = await answers(podB, vip, 80)
    expect(first).toHaveLength(1)
    const name = first[0]!.split(' ')[0] as keyof typeof endpoints
    const others = (['a', 'b', 'far'] as const).filter((other) => other !== name)
    await serve(sticky([endpoints[others[0]!], endpoints[name]]))
    expect(await answers(podB, vip, 80)).toEqual(first)
    await serve(sticky([endpoints[others[0]!], endpoints[others[1]!]]))
    const second = await answers(podB, vip, 80)
    expect(second).toHaveLength(1)
    expect(second).not.toEqual(first)
  })

  test('it ends with its timeout', async () => {
    await serve(sticky([endpoints.a, endpoints.b, endpoints.far], { affinitySeconds: 1 }))
    const names = async () => {
      const all = await Promise.all([podA, podB, farPod, client].map((from) => answers(from, vip, 80, 1)))
      return all.map((one) => one.map((answer) => answer.split(' ')[0]).join()).join(' ')
    }
    let before = ''
    // On a busy machine a question may not be answered in its time.
    for (let tries = 0; tries < 5 && !/^\w+ \w+ \w+ \w+$/.test(before); tries++) before = await names()
    expect(before).toMatch(/^\w+ \w+ \w+ \w+$/)
    // Each client may get the same one again, but hardly all four every time.
    let after = before
    for (let round = 0; round < 10 && after === before; round++) {
      await Bun.sleep(1100)
      after = await names()
    }
    expect(after).not.toBe(before)
  }, 120_000)

  test('at a NodePort', async () => {
    await serve(
      sticky([endpoints.a, endpoints.b, endpoints.far], { address: undefined, port: 30080, scope: 'external' }),
    )
    expect(await answers(client, '192.168.9.1', 30080)).toHaveLength(1)
  })
})

describe('NodePort', () => {
  const nodePort = (over: Partial<Frontend> = {}) =>
    tcp({ address: undefined, port: 30080, scope: 'external', ...over })

  test('is reached from outside, pods and the node, at every address', async () => {
    await serve(nodePort())
    expect(await answers(client, '192.168.9.1', 30080)).toEqual(['a 10.42.1.1', 'b 10.42.1.1', 'far 10.99.0.1'])
    for (const from of [podA, node, farPod])
      expect((await answers(from, '10.99.0.1', 30080)).map((answer) => answer.split(' ')[0])).toEqual(['a', 'b', 'far'])
  })

  test('policy Local keeps the client address and local endpoints; clients inside get all', async () => {
    await serve(nodePort({ scope: 'external-local', localEndpoints: [endpoints.a, endpoints.b] }))
    expect(await answers(client, '192.168.9.1', 30080)).toEqual(['a 192.168.9.2', 'b 192.168.9.2'])
    expect((await answers(podB, '10.99.0.1', 30080)).map((answer) => answer.split(' ')[0])).toEqual(['a', 'b', 'far'])
    expect((await answers(node, '10.99.0.1', 30080)).map((answer) => answer.split(' ')[0])).toEqual(['a', 'b', 'far'])
    await serve(nodePort({ scope: 'external-local', localEndpoints: [] }))
    expect(await answers(client, '192.168.9.1', 30080, 1, 500)).toEqual(['timeout'])
  })

  test('without any endpoint it is refused, even where the node itself listens', async () => {
    const squatter = await node.enter(() => echo('squatter', '0.0.0.0', 30080))
    await serve(nodePort({ endpoints: [] }))
    expect(await answers(client, '192.168.9.1', 30080, 1)).toEqual(['ECONNREFUSED'])
    squatter.stop()
  })
})

test('a load balancer address works like a port of its own', async () => {
  await serve(tcp({ address: '192.168.9.1', port: 8888, scope: 'external-local', localEndpoints: [endpoints.b] }))
  expect(await answers(client, '192.168.9.1', 8888, 5)).toEqual(['b 192.168.9.2'])
})

test('a pod reaches itself through its service', async () => {
  await serve(tcp({ endpoints: [endpoints.a] }))
  expect(await answers(podA, vip, 80, 3)).toEqual(['a 10.42.1.1'])
})

test('hostPort: the client keeps its address', async () => {
  await serve(tcp({ address: undefined, port: 9090, endpoints: [endpoints.a] }))
  expect(await answers(client, '192.168.9.1', 9090, 3)).toEqual(['a 192.168.9.2'])
  expect(await answers(podA, '192.168.9.1', 9090, 3)).toEqual(['a 10.42.1.1'])
})

test('pods go out with the address of the node, and inside the cluster with their own', async () => {
  expect(await answers(podA, '192.168.9.2', 8080, 2)).toEqual(['outside 192.168.9.1'])
  expect(await answers(podA, '10.42.2.2', 8080, 2)).toEqual(['far 10.42.1.2'])
})

test('a UDP client that never stops follows its service', async () => {
  const udp = (list: Endpoint[]) => tcp({ protocol: 'udp', port: 53, endpoints: list })
  const socket = await udpClient(podB, vip, 53)
  await serve(udp([]))
  expect(await socket.ask(300)).toBe('nothing')
  await serve(udp([endpoints.a]))
  expect(await socket.ask()).toBe('a 10.42.1.3')
  await serve(udp([endpoints.far]))
  expect(await socket.ask()).toBe('far 10.42.1.3')
  socket.close()
})

describe('the table', () => {
  const flushes = [
    'nft flush ruleset',
    'nft delete table ip skein-test',
    'nft flush chain ip skein-test services',
    'nft flush map ip skein-test address-services',
  ]
  test.each(flushes)('is back after %s', async (command) => {
    await serve(tcp())
    const before = node.sh('nft list table ip skein-test')
    const rebuilds = rules.counters.rebuilds
    node.sh(command)
    await until('it is built again', () => rules.counters.rebuilds > rebuilds)
    expect(withoutOrder(node.sh('nft list table ip skein-test'))).toEqual(withoutOrder(before))
    expect((await answers(podA, vip, 80, 2)).length).toBeGreaterThan(0)
  })

  test("other programs' changes elsewhere, and our own, do not rebuild it", async () => {
    const rebuilds = rules.counters.rebuilds
    node.sh('nft add table ip other')
    for (const list of [[endpoints.a], [endpoints.b], []]) await serve(tcp({ endpoints: list }))
    await Bun.sleep(1600)
    expect(rules.counters.rebuilds).toBe(rebuilds)
  })

  test('is taken over by the next run, and goes with remove', async () => {
    await serve(tcp({ endpoints: [endpoints.a] }))
    await rules.stop()
    expect(await answers(podB, vip, 80, 2)).toEqual(['a 10.42.1.3'])
    await openRules()
    await serve(tcp({ endpoints: [endpoints.b] }))
    expect(await answers(podA, vip, 80, 2)).toEqual(['b 10.42.1.2'])
    await rules.stop()
    await node.enter(() => removeServiceRules({ instance: 'test', log }))
    expect(node.sh('nft list ruleset')).not.toContain('skein')
    await openRules()
  })
})

/** The lines of a listing in an order of their own, without the clients remembered for affinity. */
/** nft lists elements in any order and breaks lines where it likes; affinity's choices come and go. */
const withoutOrder = (listing: string): string[] =>
  listing
    .split(/[\n,{}]/)
    .map((part) => part.trim().replace(/packets \d+ bytes \d+/, ''))
    .filter((part) => part !== '' && part !== 'elements =' && !part.includes('expires'))
    .sort()

test('an outside client that came before the rules is served once they exist', async () => {
  const address = '192.168.50.1'
  await serve()
  // Like the LAN after a boot, the far pod takes the packets and does not respond.
  node.sh(`ip route add ${address} via 10.99.0.2`)
  const answer = source(client, address, 80)
  await until('the flow is tracked', () => node.sh('cat /proc/net/nf_conntrack').includes(`src=${address} `))
  await serve(tcp({ address, scope: 'external', endpoints: [endpoints.a] }))
  expect(await answer).toStartWith('a ')
})
