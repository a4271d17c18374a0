/** Relays traffic from an IPv6 address to a Service that has only IPv4. The kernel does not translate between the two. */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { sourceTest } from '../../../../network/services/source-ranges.ts'
import { socketSettings, splice } from '../../../../network/splice.ts'

export interface Ipv6Relay {
  address: string
  protocol: 'tcp' | 'udp'
  port: number
  to: { host: string; port: number }
  /** The allowed source ranges. Absent: all clients are allowed. */
  allowedFrom?: string[]
}

/** The limit for each port. Further connections are closed, and further UDP flows dropped. */
const maxClients = 4096
const udpIdleMs = 60_000

export interface OpenRelay {
  close(): void
  /** Frees the port for another process, and resolves when the open connections have ended. */
  drain(): Promise<void>
}

/** Rejects if the port is in use. */
export const openRelay = (relay: Ipv6Relay): Promise<OpenRelay> =>
  relay.protocol === 'tcp' ? openTcp(relay) : openUdp(relay)

async function openTcp({ address, port, to, allowedFrom }: Ipv6Relay): Promise<OpenRelay> {
  const isAllowed = sourceTest(allowedFrom)
  const clients = new Set<Socket>()
  const server = createServer(socketSettings, (client) => {
    if (clients.size >= maxClients || !isAllowed(client.remoteAddress)) return void client.destroy()
    clients.add(client)
    client.on('close', () => clients.delete(client))
    splice(client, connect({ ...to, ...socketSettings }))
  })
  await once(server.listen(port, address), 'listening')
  return {
    close() {
      server.close()
      for (const client of clients) client.destroy()
    },
    drain: () => new Promise((resolve) => server.close(() => resolve())),
  }
}

interface Flow {
  socket: Promise<Bun.udp.ConnectedSocket<'buffer'>>
  idle: ReturnType<typeof setTimeout>
}

/** Errors are ignored, because UDP may lose any datagram. */
const lose = () => {}

async function openUdp({ address, port, to, allowedFrom }: Ipv6Relay): Promise<OpenRelay> {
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
  const close = () => {
    server.close()
    for (const client of flows.keys()) end(client)
  }
  return { close, drain: async () => close() }
}
