/** Resets and probes in the kernel. No client has a timeout. */
import { afterAll, afterEach, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import type { Socket } from 'bun'
import { addressOf, hostCidr } from '../address/address.ts'
import { ConntrackNetlink } from '../netlink/conntrack.ts'
import { refusalScript } from '../services/reset-rules.ts'
import { source } from '../test/echo.ts'
import type { Namespace } from '../test/namespace.ts'
import { ResetLab } from '../test/reset-lab.ts'

setDefaultTimeout(60_000)

/** One end of a connection. */
interface End {
  socket: Socket<unknown>
  closed: Promise<void>
}

const cleanups: (() => void)[] = []
const targetOf = (address: string) => hostCidr(addressOf(address))

/** An echo server. Returns its ends of the connections. */
function listen(host: Namespace, hostname: string, port: number): End[] {
  const ends: End[] = []
  const listener = host.enter(() =>
    Bun.listen<() => void>({
      hostname,
      port,
      socket: {
        open(socket) {
          const { promise, resolve } = Promise.withResolvers<void>()
          socket.data = resolve
          ends.push({ socket, closed: promise })
        },
        data: (socket, bytes) => void socket.write(bytes),
        close: (socket) => socket.data(),
      },
    }),
  )
  cleanups.push(() => listener.stop(true))
  return ends
}

async function connect(host: Namespace, hostname: string, port: number): Promise<End & { echo(): Promise<string> }> {
  const closed = Promise.withResolvers<void>()
  let reply = Promise.withResolvers<string>()
  const handlers = { data: () => reply.resolve('alive'), close: () => closed.resolve() }
  const socket = await host.enter(() => Bun.connect({ hostname, port, socket: handlers }))
  cleanups.push(() => socket.terminate())
  const echo = () => {
    reply = Promise.withResolvers()
    socket.write('?')
    return Promise.race([reply.promise, closed.promise.then(() => 'closed')])
  }
  await echo()
  return { socket, closed: closed.promise, echo }
}

describe.each(['IPv4', 'IPv6'] as const)('%s', (family) => {
  let lab: ResetLab
  beforeAll(async () => {
    lab = await ResetLab.open(family)
  })
  afterEach(() => {
    for (const cleanup of cleanups.splice(0)) cleanup()
  })
  afterAll(() => lab.close())

  test('a reset ends the connections to and from a dead pod, and none of the next pod at its address', async () => {
    const { node, pod, far, outside, home, addresses } = lab
    listen(far, addresses.far, 8080)
    const accepted = listen(pod, addresses.pod, 8080)
    await connect(far, addresses.pod, 8080)
    const bystander = await connect(node, addresses.pod, 8080)
    const connectAll = () =>
      Promise.all([
        ...[pod, node, outside, home].map((host) => connect(host, addresses.service, 80)),
        ...[pod, node].map((host) => connect(host, addresses.far, 8080)),
      ])
    const [waiting, sending] = [await connectAll(), await connectAll()]
    const revive = lab.silenceFar()
    for (const { socket } of sending) socket.write('query')

    const count = lab.rules.nftables.resetFlows([targetOf(addresses.far)])
    await Promise.all([waiting[0]!.closed, accepted[0]!.closed])
    revive()
    const later = await connectAll()
    await Promise.all([...waiting, ...sending].map(({ closed }) => closed))
    expect(await count).toBe(13)
    for (const { echo } of [bystander, ...later]) expect(await echo()).toBe('alive')
  })

  test('a reset of one port leaves the other connections of that host', async () => {
    const { pod, far, addresses } = lab
    for (const port of [8081, 8082]) listen(far, addresses.far, port)
    const [reset, kept] = [await connect(pod, addresses.far, 8081), await connect(pod, addresses.far, 8082)]
    await lab.rules.nftables.resetFlows([{ ...targetOf(addresses.far), port: 8081 }])
    await reset.closed
    expect(await kept.echo()).toBe('alive')
  })

  test("new connections to a given-up pod's own address are refused, until it is taken off the list", async () => {
    const { node, pod, far, addresses, rules } = lab
    listen(far, addresses.far, 8080)
    await rules.nftables.run(refusalScript([addresses.far], [family], 'test'))
    for (const host of [pod, node]) expect(await source(host, addresses.far, 8080)).toBe('ECONNREFUSED')
    await connect(pod, addresses.service, 80)
    await rules.nftables.run(refusalScript([], [family], 'test'))
    await connect(pod, addresses.far, 8080)
  })

  test('a probe ends only the connections that the other end has lost', async () => {
    const { pod, far, addresses } = lab
    const farEnds = listen(far, addresses.far, 8080)
    const podEnds = listen(pod, addresses.pod, 8080)
    const [lostClient, keptClient] = [
      await connect(pod, addresses.service, 80),
      await connect(pod, addresses.service, 80),
    ]
    const [lostPeer, keptPeer] = [await connect(far, addresses.pod, 8080), await connect(far, addresses.pod, 8080)]
    const revive = lab.silenceFar()
    for (const { socket } of [farEnds[0]!, lostPeer]) socket.terminate()
    revive()
    await lab.rules.nftables.probeFlows([], [targetOf(addresses.pod)])
    await Promise.all([lostClient.closed, podEnds[0]!.closed])
    for (const { echo } of [keptClient, keptPeer]) expect(await echo()).toBe('alive')
  })

  test('after a reboot, a node resets connections to the addresses that its pods had', async () => {
    const { node, pod, far, addresses } = lab
    listen(pod, addresses.pod, 8083)
    const client = await connect(far, addresses.pod, 8083)
    node.sh('ip link del vetha')
    const conntrack = node.enter(() => new ConntrackNetlink())
    for (const flow of [...conntrack.scan()]) if (flow) conntrack.remove(flow)
    conntrack.close()
    expect(await client.echo()).toBe('closed')
  })
})
