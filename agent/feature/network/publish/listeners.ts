import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { socketSettings } from '../../../network/splice.ts'
import { hostOfRequest, nameOfHello } from './server-name.ts'
import type { ClientStream } from './tunnel-connection.ts'

/** Further ones are closed. */
const maxClients = 16_384
const maxClientsAnAddress = 512
/** A client must send its host name within these limits of bytes, reads and time. */
const maxFirstBytes = 32 * 1024
const maxFirstReads = 256
const namingMs = 10_000
/** After the whole response is sent, a client that stays idle is closed, or it would keep its slot forever. */
const halfOpenMs = 60_000

export interface Listener {
  port: number
  isByName: boolean
  /** Where it listens. On a member, the kernel redirects the proxy's ports to this other port. */
  at: { host: string; port: number }
}

/** `first` holds the bytes already read from the client, whose socket is now paused. */
export type AcceptedClient = (client: Socket, visit: ClientStream, first: Buffer) => void

/** The public ports of a tunnel server. */
export class Listeners {
  readonly #arrived: AcceptedClient
  readonly #open = new Map<number, Listener & { server: Server }>()
  readonly #clients = new Set<Socket>()
  readonly #counts = new Map<string, number>()

  constructor(arrived: AcceptedClient) {
    this.#arrived = arrived
  }

  /** The ports that must be redirected, each with the port on which its listener really is. */
  get led(): [port: number, to: number][] {
    return [...this.#open.values()]
      .filter(({ at }) => at.port === 0)
      .map(({ port, server }) => [port, (server.address() as AddressInfo).port])
  }

  /** The published ports on which it listens. */
  get ports(): number[] {
    return [...this.#open.values()].flatMap(({ port, isByName }) => (isByName ? [] : port))
  }

  /**
   * Opens these listeners and closes all others. Connected clients stay. Returns why any failed. Calls must not
   * overlap.
   */
  async set(doors: readonly Listener[]): Promise<Map<Listener, string>> {
    for (const [port, { isByName, server }] of this.#open) {
      if (doors.some((door) => door.port === port && door.isByName === isByName)) continue
      server.close()
      this.#open.delete(port)
    }
    const faults = new Map<Listener, string>()
    for (const door of doors) {
      const fault = await this.#listen(door)
      if (fault) faults.set(door, `port ${door.port} ${fault}`)
    }
    return faults
  }

  close(): void {
    void this.set([])
    for (const client of this.#clients) client.destroy()
  }

  async #listen(door: Listener): Promise<string | undefined> {
    const open = this.#open.get(door.port)
    if (open) return open.isByName === door.isByName ? undefined : 'cannot be published both as a port and for names'
    const server = createServer(socketSettings, (client) => this.#accept(client, door))
    try {
      await once(server.listen(door.at), 'listening')
      this.#open.set(door.port, { ...door, server })
      return undefined
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      return code === 'EADDRINUSE' ? 'is in use by another program there' : `cannot be opened there: ${message}`
    }
  }

  #accept(client: Socket, { port, isByName }: Listener): void {
    // The 'close' event follows every error, and does the cleanup.
    client.on('error', () => {})
    const { remoteAddress: address, remotePort: clientPort = 0 } = client
    if (!address || this.#clients.size >= maxClients || (this.#counts.get(address) ?? 0) >= maxClientsAnAddress) {
      client.destroy()
      return
    }
    this.#clients.add(client)
    this.#count(address, 1)
    client.on('close', () => this.#clients.delete(client) && this.#count(address, -1))
    client.on('finish', () => client.setTimeout(halfOpenMs, () => client.destroy()))
    const visit = { client: address, clientPort, port }
    if (isByName) this.#readName(client, visit)
    else this.#arrived(client.pause(), visit, Buffer.alloc(0))
  }

  #count(address: string, change: number): void {
    const count = (this.#counts.get(address) ?? 0) + change
    if (count === 0) this.#counts.delete(address)
    else this.#counts.set(address, count)
  }

  #readName(client: Socket, visit: ClientStream): void {
    const reads: Buffer[] = []
    const giveUp = () => client.destroy()
    const timer = setTimeout(giveUp, namingMs)
    const read = (bytes: Buffer) => {
      reads.push(bytes)
      const first = Buffer.concat(reads)
      const name = (visit.port === 80 ? hostOfRequest : nameOfHello)(first.subarray(0, maxFirstBytes))
      if (name === undefined && first.length < maxFirstBytes && reads.length < maxFirstReads) return
      clearTimeout(timer)
      reads.length = 0
      this.#arrived(client.pause().off('data', read).off('end', giveUp), { ...visit, name: name ?? '' }, first)
    }
    client
      .on('data', read)
      .on('end', giveUp)
      .on('close', () => clearTimeout(timer))
  }
}
