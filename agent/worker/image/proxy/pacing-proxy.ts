import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { dial, secure } from '../../../../mesh/outbound/dial.ts'
import { readHead } from '../../../../mesh/outbound/http-head.ts'
import { hostOf, loginOf, portOf, upstreamProxy, usableProxy } from '../../../../mesh/outbound/proxy.ts'
import type { BulkTransfers } from '../../../framework/bulk/bulk-transfers.ts'
import { ReceiveWindow, readBuffered } from './receive-window.ts'

const maxConnections = 256
/** For the request's head and the connection to the server. Shorter than containerd's wait for a response. */
const setupMs = 25_000
const keepAliveMs = 30_000
const idleMs = 2000

const hashOf = (text: string): Buffer => createHash('sha256').update(text).digest()

/**
 * An HTTP proxy on loopback that reads responses at the site's download rate. TLS passes through it, so certificates,
 * mirrors and logins remain containerd's business. A password keeps other local programs out.
 */
export class PacingProxy {
  readonly #url: URL
  readonly #bulk: BulkTransfers
  readonly #environment: Record<string, string>
  readonly #clients = new Set<Socket>()
  /** The connections that are receiving, with the time of their last data. They share the node's rate. */
  readonly #receivedMs = new Map<ReceiveWindow, number>()
  readonly #server = createServer((client) => void this.#serve(client))

  /** @param url of an earlier agent's proxy, which containerd still uses */
  constructor(bulk: BulkTransfers, environment: Record<string, string>, url?: string) {
    this.#bulk = bulk
    this.#environment = environment
    this.#url = new URL(url ?? `http://skein:${randomBytes(16).toString('hex')}@127.0.0.1:0`)
    this.#server.maxConnections = maxConnections
  }

  /** Contains the password. */
  get url(): string {
    return this.#url.href
  }

  async listen(): Promise<this> {
    await once(this.#server.listen(Number(this.#url.port), '127.0.0.1'), 'listening')
    this.#url.port = String((this.#server.address() as AddressInfo).port)
    return this
  }

  close(): void {
    this.#server.close()
    for (const client of this.#clients) client.destroy()
  }

  async #serve(client: Socket): Promise<void> {
    this.#clients.add(client)
    // containerd reports a broken connection as the error of its pull.
    client.on('error', () => {}).on('close', () => this.#clients.delete(client))
    const refuse = (status: string) =>
      void client.end(`HTTP/1.1 ${status}\r\nConnection: close\r\n\r\n`, () => client.destroy())
    try {
      const signal = AbortSignal.timeout(setupMs)
      const head = await readHead(client, signal)
      const login = hashOf(loginOf(this.#url))
      if (!head.some((line) => timingSafeEqual(hashOf(line), login))) return refuse('407 Proxy Authentication Required')
      await this.#relay(client, head, signal)
    } catch (error) {
      // Go quotes the reason phrase in its error, which reaches the pod's events.
      const { name, code = 'failed' } = error as NodeJS.ErrnoException
      refuse(`502 Bad Gateway (dial tcp: ${name === 'AbortError' || name === 'TimeoutError' ? 'timed out' : code})`)
    }
  }

  async #relay(client: Socket, [request = '', ...fields]: string[], signal: AbortSignal): Promise<void> {
    const [method, address = ''] = request.split(' ')
    const isTunnel = method === 'CONNECT'
    const target = new URL(isTunnel ? `https://${address}` : address)
    const upstream = usableProxy(upstreamProxy(target, this.#environment))
    const [host, port] = [hostOf(upstream ?? target), portOf(upstream ?? target)]
    const socket = await dial(host, port, signal)
    if (client.destroyed) return void socket.destroy()
    client.on('close', () => socket.destroy())
    socket.setKeepAlive(true, keepAliveMs)
    const server = upstream?.protocol === 'https:' ? await secure(socket, host, signal) : socket
    if (isTunnel && !upstream) client.write('HTTP/1.1 200 OK\r\n\r\n')
    else {
      const lines = fields.filter((line) => !/^(?:proxy-authorization|connection):/i.test(line))
      lines.unshift(upstream ? request : `${method} ${target.pathname}${target.search} HTTP/1.1`)
      if (upstream?.username) lines.push(loginOf(upstream))
      // The next request on this connection could be for another server.
      if (!isTunnel) lines.push('Connection: close')
      server.write(`${lines.join('\r\n')}\r\n\r\n`, 'latin1')
    }
    client.pipe(server)
    await pipeline(this.#paced(hostOf(target), server), client).catch(() => client.destroy())
  }

  async *#paced(host: string, server: Socket): AsyncGenerator<Uint8Array> {
    const { policy } = this.#bulk
    if (!policy || !(await policy.isRemoteHost(host))) return yield* readBuffered(server)
    const window = new ReceiveWindow(server)
    for await (const chunk of readBuffered(server)) {
      for await (const piece of policy.paced('download', chunk)) {
        const nowMs = performance.now()
        this.#receivedMs.set(window, nowMs)
        for (const [other, atMs] of this.#receivedMs) if (nowMs - atMs > idleMs) this.#receivedMs.delete(other)
        window.fit(policy.downloadRate() / this.#receivedMs.size)
        yield piece
      }
    }
  }
}
