/** Pods have IPv4 alone, and the kernel translates nothing between the families: what comes to an IPv6 address is passed on here. */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { sourceTest } from '../../../network/services/source-ranges.ts'
import { socketSettings, splice } from '../../../network/splice.ts'

export interface Ipv6Relay {
  address: string
  protocol: 'tcp' | 'udp'
  port: number
  to: { host: string; port: number }
  /** Networks of the clients; absent: everybody. */
  allowedFrom?: string[]
}

/** Of one port; further ones are closed, or dropped. */
const maxClients = 4096
const udpIdleMs = 60_000

/** Gives what closes it. Rejects when the port is somebody else's. */
export const openRelay = (relay: Ipv6Relay): Promise<() => void> =>
  relay.protocol === 'tcp' ? openTcp(relay) : openUdp(relay)

async function openTcp({ address, port, to, allowedFrom }: Ipv6Relay): Promise<() => void> {
  const isAllowed = sourceTest(allowedFrom)
  const clients = new Set<Socket>()
  const server = createServer(socketSettings, (client) => {
    if (clients.size >= maxClients || !isAllowed(client.remoteAddress)) return void client.destroy()
    clients.add(client)
    client.on('close', () => clients.delete(client))
    splice(client, connect({ ...to, ...socketSettings }))
  })
  await once(server.listen(port, address), 'listening')
  return () => {
    server.close()
    for (const client of clients) client.destroy()
  }
}

interface Flow {
  socket: Promise<Bun.udp.ConnectedSocket<'buffer'>>
  idle: ReturnType<typeof setTimeout>
}

/** A datagram that cannot be sent, or that nobody takes, is lost. */
const lose = () => {}

async function openUdp({ address, port, to, allowedFrom }: Ipv6Relay): Promise<() => void> {
  const isAllowed = sourceTest(allowedFrom)
  const flows = new Map<string, Flow>()
  const end = (client: string) => {
    const { socket, idle } = flows.get(client)!
    flows.delete(client)
    clearTimeout(idle)
    socket.then((opened) => opened.close(), lose)
  }
  const begin = (client: string, answer: (bytes: Buffer) => void): Flow => {
    const idle = setTimeout(() => end(client), udpIdleMs)
    const data = (_: unknown, bytes: Buffer) => {
      idle.refresh()
      Promise.try(answer, bytes).catch(lose)
    }
    const open = async () =>
      Bun.udpSocket({ connect: { hostname: to.host, port: to.port }, socket: { data, error: lose } })
    return { idle, socket: open() }
  }
  const server = await Bun.udpSocket({
    hostname: address,
    port,
    socket: {
      error: lose,
      data(own, bytes, fromPort, from) {
        const client = `${from} ${fromPort}`
        if (!flows.has(client) && flows.size < maxClients && isAllowed(from))
          flows.set(
            client,
            begin(client, (answer) => own.send(answer, fromPort, from)),
          )
        const flow = flows.get(client)
        flow?.idle.refresh()
        flow?.socket.then((socket) => socket.send(bytes)).catch(lose)
      },
    },
  })
  return () => {
    server.close()
    for (const client of flows.keys()) end(client)
  }
}
