import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { formatEndpoint } from '../../../../../mesh/swarm/endpoint.ts'
import { TunnelReader } from '../../../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import { type Family, formatAddress } from '../../../../network/address/address.ts'
import { encodeReply } from '../../../../network/dns/reply.ts'
import { headerFlags, isRefusal, maxMessageBytes, rcodes, readQuery } from '../../../../network/dns/wire.ts'
import { getSocketOption } from '../../../../network/netlink/libc.ts'
import { socketSettings, splice } from '../../../../network/splice.ts'
import { readSocketAddress, socketAddressBytes } from '../../../../network/tunnel/device.ts'
import type { StreamRequest } from '../protocol/messages.ts'
import type { LoopbackPorts } from './capture-rules.ts'

/** Further connections are reset, and further queries dropped. */
const maxSockets = 512
const maxQueries = 48
/** The same error is logged at most this often. */
const repeatMs = 10_000

/** The loopback sockets that take this machine's connections and DNS queries for the cluster. */
export class Listeners {
  readonly #servers: { close(): void }[] = []
  readonly #sockets = new Set<Socket>()
  #queries = 0
  #logged = { text: '', atMs: 0 }

  constructor(
    private readonly open: (request: StreamRequest) => Promise<Tunnel>,
    private readonly log: Logger,
  ) {}

  /** Listens for redirected traffic on free ports. */
  async listen(): Promise<LoopbackPorts[]> {
    const listen = async (family: Family, host: string): Promise<LoopbackPorts> => ({
      family,
      tcp: await this.#listenTcp(host, 0, (socket) => originalDestination(socket, family)),
      dns: await this.#listenDns(host),
    })
    // IPv6 may be disabled, which is reported only if the cluster needs it.
    return [await listen('IPv4', '127.0.0.1'), await listen('IPv6', '::1').catch(() => [])].flat()
  }

  /** Forwards a port of 127.0.0.1 to one destination, and returns the port. */
  listenFor(request: StreamRequest, port: number): Promise<number> {
    return this.#listenTcp('127.0.0.1', port, () => request)
  }

  /** To be called while the redirect is still in place, so that the resets reach the programs. */
  close(): void {
    for (const server of this.#servers) server.close()
    for (const socket of this.#sockets) reset(socket)
  }

  async #listenTcp(host: string, port: number, requestOf: (socket: Socket) => StreamRequest): Promise<number> {
    const server = createServer(socketSettings, (socket) => void this.#forward(socket, requestOf))
    await once(server.listen({ host, port, exclusive: true }), 'listening')
    this.#servers.push(server)
    return (server.address() as AddressInfo).port
  }

  async #forward(socket: Socket, requestOf: (socket: Socket) => StreamRequest): Promise<void> {
    this.#sockets.add(socket)
    // 'close' follows every error.
    socket
      .on('error', () => {})
      .on('close', () => this.#sockets.delete(socket))
      .pause()
    let destination = 'the cluster'
    try {
      if (this.#sockets.size > maxSockets) throw new Error(`${maxSockets} connections are open already`)
      const request = requestOf(socket)
      if (request.type === 'tcp') destination = formatEndpoint({ host: request.address, port: request.port })
      const tunnel = await this.open(request)
      if (socket.destroyed || tunnel.destroying) {
        tunnel.destroy()
        return reset(socket)
      }
      // A normal close would make a truncated response look complete.
      tunnel.on('error', () => socket.writableEnded || reset(socket))
      splice(socket, tunnel)
    } catch (error) {
      this.#warn(`cannot connect to ${destination}: ${(error as Error).message}`)
      reset(socket)
    }
  }

  async #listenDns(hostname: string): Promise<number> {
    const server = await Bun.udpSocket({
      hostname,
      socket: {
        data: (socket, bytes, port, address) => {
          if (this.#queries >= maxQueries) return
          this.#queries++
          void this.#resolve(Buffer.from(bytes))
            .then((response) => response && socket.send(response, port, address))
            // The resolver repeats a query whose response is lost.
            .catch(() => {})
            .finally(() => this.#queries--)
        },
        // The resolver has stopped waiting.
        error() {},
      },
    })
    this.#servers.push(server)
    return server.port
  }

  async #resolve(bytes: Buffer): Promise<Uint8Array | undefined> {
    const query = readQuery(bytes)
    if (query === undefined || isRefusal(query)) return undefined
    try {
      const response = await readAll(await this.open({ type: 'dns', query: bytes.toString('base64') }))
      response.writeUInt16BE(query.id)
      // A retry over TCP would go to the machine's own name server, so the records that fit must do.
      response.writeUInt16BE(response.readUInt16BE(2) & ~headerFlags.truncated, 2)
      return response
    } catch (error) {
      this.#warn(`cannot resolve a name: ${(error as Error).message}`)
      return encodeReply(query, { rcode: rcodes.SERVFAIL })
    }
  }

  #warn(text: string): void {
    if (text === this.#logged.text && performance.now() - this.#logged.atMs < repeatMs) return
    this.#logged = { text, atMs: performance.now() }
    this.log.warn(text)
  }
}

function reset(socket: Socket): void {
  if (!socket.destroyed) socket.resetAndDestroy()
}

async function readAll(tunnel: Tunnel): Promise<Buffer> {
  const reader = new TunnelReader(tunnel)
  tunnel.end(null)
  let bytes = Buffer.alloc(0)
  for (let chunk = await reader.chunk(); chunk !== undefined; chunk = await reader.chunk()) {
    bytes = Buffer.concat([bytes, chunk])
    if (bytes.length > maxMessageBytes) tunnel.destroy(new Error('the response is too long'))
  }
  return bytes
}

/** Where a redirected connection was going: SO_ORIGINAL_DST. */
function originalDestination(socket: Socket & { _handle?: { fd?: number } }, family: Family): StreamRequest {
  const [ipLevel, ip6Level, option] = [0, 41, 80]
  const bytes = Buffer.alloc(socketAddressBytes)
  getSocketOption(socket._handle?.fd ?? -1, family === 'IPv4' ? ipLevel : ip6Level, option, bytes)
  const { address, port } = readSocketAddress(bytes)
  return { type: 'tcp', address: formatAddress(address), port }
}
