import { afterAll, expect, test } from 'bun:test'
import { Namespace } from '../test/namespace.ts'
import { listenersInTables, queryListeners } from './listeners.ts'

const host = new Namespace('listeners')
afterAll(() => host.remove())

test.each(['TCP', 'UDP'] as const)('sock_diag and the tables show the same %s listeners', async (protocol) => {
  host.sh('ip link set lo up')
  const open = async (hostname: string, port: number): Promise<() => void> => {
    if (protocol === 'TCP') {
      const server = host.enter(() => Bun.listen({ hostname, port, socket: { data() {} } }))
      return () => server.stop(true)
    }
    const socket = await host.enter(() => Bun.udpSocket({ hostname, port }))
    return () => socket.close()
  }
  const hostnames = ['0.0.0.0', '::', '127.0.0.2', '::ffff:127.0.0.3', '::1']
  // More than one datagram of the dump holds.
  const morePorts = Array.from({ length: 400 }, (_, at) => 2000 + at)
  const closers = await Promise.all([
    ...hostnames.map((hostname, at) => open(hostname, 1000 + at)),
    ...morePorts.map((port) => open('0.0.0.0', port)),
  ])
  const client = await host.enter(() => Bun.udpSocket({ connect: { hostname: '127.0.0.1', port: 1000 } }))
  try {
    for (const read of [queryListeners, listenersInTables])
      for (const withIpv6 of [false, true])
        expect(host.enter(() => read(protocol, withIpv6)).sort((a, b) => a.port - b.port)).toEqual([
          { protocol, port: 1000 },
          { protocol, port: 1001 },
          { protocol, port: 1002, address: '127.0.0.2' },
          { protocol, port: 1003, address: '127.0.0.3' },
          ...(withIpv6 ? [{ protocol, port: 1004, address: '::1' }] : []),
          ...morePorts.map((port) => ({ protocol, port })),
        ])
  } finally {
    client.close()
    for (const close of closers) close()
  }
})
