import { describe, expect, test } from 'bun:test'
import type { Socket } from 'bun'
import { until } from '../../../test/lab/until.ts'
import { ConntrackNetlink, ipProtocols } from '../netlink/conntrack.ts'
import { echo, source } from '../test/echo.ts'
import { RawSender } from '../test/raw-packet.ts'
import {
  answers,
  client,
  endpoints,
  farPod,
  farSources,
  linkOf,
  node,
  podA,
  podB,
  rules,
  serve,
  tcp,
  useServiceLab,
  vip,
} from '../test/service-lab.ts'

useServiceLab()

test('a stranger who routes to a pod through its node reaches none; one who is a member from now on does', async () => {
  expect(await source(client, '10.42.1.2', 8080, 500)).toBe('timeout')
  expect(await source(farPod, '10.42.1.2', 8080)).toBe('a 10.99.0.2')
  rules.setSenders({ links: [linkOf('eth0'), linkOf('eth1')], sources: ['192.168.9.2'], overlays: [] })
  await rules.apply()
  expect(await source(client, '10.42.1.2', 8080)).toBe('a 192.168.9.2')
  expect(await source(farPod, '10.42.1.2', 8080, 500)).toBe('timeout')
  rules.setSenders({ links: [linkOf('eth1')], ...farSources })
  await rules.apply()
})

test("pods reach NodePorts at a node's address in another site, and nothing else there", async () => {
  const listening = await Promise.all([30080, 8081].map((port) => farPod.enter(() => echo('far', '10.99.0.2', port))))
  node.sh('ip route add 192.168.3.0/24 via 192.168.9.2')
  rules.setSenders({ links: [linkOf('eth1')], ...farSources, distant: { '192.168.3.2': '10.99.0.2' } })
  await rules.apply()
  expect(await source(podA, '192.168.3.2', 30080)).toBe('far 10.42.1.2')
  expect(await source(podA, '192.168.3.2', 8081, 500)).not.toStartWith('far')
  expect(await source(client, '192.168.3.2', 30080, 500)).not.toStartWith('far')
  for (const server of listening) server.stop()
})

test("a pod's packets for a range without a node stay on the host, and the host's own reach an overlapping network", async () => {
  client.sh('ip addr add 10.42.9.9/32 dev lo')
  node.sh('ip route add 10.42.9.9 via 192.168.9.2')
  client.sh(
    `nft "add table ip seen; add chain ip seen in { type filter hook input priority 0; ip saddr 10.42.1.2 counter; }"`,
  )
  await source(podA, '10.42.9.9', 9, 300)
  expect(await source(node, '10.42.9.9', 9)).toBe('ECONNREFUSED')
  expect(client.sh('nft list table ip seen')).toContain('packets 0 ')
})

test('a pod begins connections by its own address alone', async () => {
  const sender = new RawSender(podA)
  const lost = () => Number(/packets (\d+)/.exec(node.sh('nft list chain ip skein-test guard-senders'))![1])
  const packet = { to: '10.42.2.2', protocol: 'UDP', port: 9 } as const
  sender.send({ ...packet, from: endpoints.a.address }, 10_001)
  sender.send({ ...packet, from: endpoints.b.address }, 10_002)
  sender.send({ ...packet, from: '192.168.9.2' }, 10_003)
  await until('two are lost', () => lost() === 2)
  sender.close()
})

describe('at 127.0.0.1', () => {
  const port = tcp({ address: undefined, port: 30080, endpoints: [endpoints.a, endpoints.far] })

  test('NodePorts and hostPorts answer the host', async () => {
    node.sh('sysctl -qw net.ipv4.conf.all.route_localnet=1')
    for (const scope of ['external', 'cluster'] as const) {
      await serve({ ...port, scope })
      expect((await answers(node, '127.0.0.1', 30080)).map((answer) => answer.split(' ')[0])).toEqual(['a', 'far'])
    }
  })

  test('what listens there is reached by nobody else', async () => {
    const own = await node.enter(() => echo('own', '127.0.0.1', 8081))
    expect(await source(node, '127.0.0.1', 8081)).toStartWith('own')
    client.sh('sh -c "ip addr del 127.0.0.1/8 dev lo; ip route add 127.0.0.1/32 via 192.168.9.1"')
    client.sh('sysctl -qw net.ipv4.conf.all.route_localnet=1')
    const reached = () => source(client, '127.0.0.1', 8081, 1000)
    expect(await reached()).toBe('timeout')
    client.sh('sh -c "ip route del 127.0.0.1/32; ip addr add 127.0.0.1/8 dev lo"')
    own.stop()
  })
})

test('what only some may ask for is dropped for others, with endpoints or without', async () => {
  const address = '192.168.9.1'
  const limited = tcp({ address, scope: 'external', allowedFrom: ['192.168.9.2/32', '10.42.1.2/32'] })
  await serve(limited, tcp({ address: undefined, port: 30080, scope: 'external' }))
  expect((await answers(client, address, 80)).map((answer) => answer.split(' ')[0])).toEqual(['a', 'b', 'far'])
  await serve({ ...limited, allowedFrom: ['10.42.1.2/32'] })
  expect(await answers(client, address, 80, 1, 500)).toEqual(['timeout'])
  expect((await answers(podA, address, 80, 1))[0]).not.toBe('timeout')
  expect(await answers(podB, address, 80, 1, 500)).toEqual(['timeout'])
  await serve({ ...limited, endpoints: [], allowedFrom: [] })
  expect(await answers(podA, address, 80, 1, 500)).toEqual(['timeout'])
})

test('a connection whose answers the kernel cannot place goes on', async () => {
  await serve(tcp({ endpoints: [{ ...endpoints.far, port: 8082 }] }))
  const asked = Promise.withResolvers<void>()
  const [accepted, closed] = [Promise.withResolvers<Socket>(), Promise.withResolvers<void>()]
  const server = farPod.enter(() =>
    Bun.listen({
      hostname: '10.42.2.2',
      port: 8082,
      socket: {
        open: (socket) => accepted.resolve(socket),
        data: () => asked.resolve(),
        close: () => closed.resolve(),
      },
    }),
  )
  const heard: string[] = []
  const opened = podA.enter(() =>
    Bun.connect({ hostname: vip, port: 80, socket: { data: (_, data) => void heard.push(`${data}`) } }),
  )
  const [connection, answering] = [await opened, await accepted.promise]
  const conntrack = node.enter(() => new ConntrackNetlink())
  // As if its window were another: what does not begin a connection belongs to none.
  node.sh('sysctl -qw net.netfilter.nf_conntrack_tcp_loose=0')
  for (const flow of conntrack.flows(2, ipProtocols.tcp)) if (flow.replySourcePort === 8082) conntrack.remove(flow)
  answering.write('late')
  const lost = () => /packets [1-9]/.test(node.sh('nft list chain ip skein-test lose-unplaced'))
  await until('an answer is lost', lost)
  // A retransmission before the client's packet would be tracked as a new connection, without the Service's address.
  farPod.sh('nft "add table ip hold; add chain ip hold out { type filter hook output priority 0; policy drop; }"')
  node.sh('sysctl -qw net.netfilter.nf_conntrack_tcp_loose=1')
  connection.write('?')
  await Promise.race([closed.promise, asked.promise])
  farPod.sh('nft delete table ip hold')
  await Promise.race([closed.promise, until('it is sent again', () => heard.length > 0)])
  expect(heard).toEqual(['late'])
  conntrack.close()
  connection.end()
  server.stop(true)
})

test("the node does not reset a pod's outbound connection for a segment that the kernel cannot place", async () => {
  const accepted = Promise.withResolvers<Socket>()
  const events: string[] = []
  const socket = { open: accepted.resolve, data() {}, close: () => void events.push('closed') }
  const server = client.enter(() => Bun.listen({ hostname: '192.168.9.2', port: 8083, socket }))
  const connection = await podA.enter(() => Bun.connect({ hostname: '192.168.9.2', port: 8083, socket: { data() {} } }))
  const answering = await accepted.promise
  const conntrack = node.enter(() => new ConntrackNetlink())
  node.sh('sysctl -qw net.netfilter.nf_conntrack_tcp_loose=0')
  for (const flow of conntrack.flows(2, ipProtocols.tcp)) if (flow.replySourcePort === 8083) conntrack.remove(flow)
  answering.write('stray')
  const withheld = () => Number(/packets (\d+)/.exec(node.sh('nft list chain ip skein-test withhold-resets'))![1])
  const before = withheld()
  await until('the segment is sent again', () => events.length > 0 || withheld() >= before + 2)
  expect(events).toEqual([])
  node.sh('sysctl -qw net.netfilter.nf_conntrack_tcp_loose=1')
  expect(await source(client, '192.168.9.1', 9)).toBe('ECONNREFUSED')
  conntrack.close()
  connection.terminate()
  server.stop(true)
})
