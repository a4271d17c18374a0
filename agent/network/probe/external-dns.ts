import { readFile, writeFile } from 'node:fs/promises'
import { headerBytes, rcodes } from '../dns/wire.ts'
import type { Outcome } from './check-state.ts'
import { dnsQuery } from './probe-pods.ts'

export interface NameServer {
  address: string
  port: number
}

export interface ExternalDnsProbeOptions {
  /** The servers that this node is configured to forward to. */
  servers(): Promise<NameServer[]>
  /** Queries the cluster DNS as a pod does and returns the response code. */
  askAsPod(name: string, type: number): Promise<number | undefined>
  /** Remembers over a restart which servers have worked. Written only when they change. */
  file: string
}

/** The root's SOA record: every recursive server has it cached, and the query reveals nothing about this site. */
const [rootName, soaType] = ['', 6]
const directTimeoutMs = 1500
/** The interval for querying servers that have never responded. */
const airGapPauseMs = 300_000

const isAnswer = (rcode: number | undefined): boolean => rcode === rcodes.NOERROR || rcode === rcodes.NXDOMAIN

/**
 * Tests whether pods can resolve names outside the cluster. An air-gapped site is not broken, so the test fails only if
 * the name servers have worked before or respond to the host itself.
 */
export class ExternalDnsProbe {
  /** The servers of the last attempt, formatted for messages. */
  servers = ''
  /** In the last attempt that failed, the servers did answer the host itself. */
  answersHost = false
  readonly #options: ExternalDnsProbeOptions
  #worked: string | undefined
  #hasWorkedInThisRun = false
  #silent: { servers: string; atMs: number } | undefined

  constructor(options: ExternalDnsProbeOptions) {
    this.#options = options
  }

  async attempt(nowMs: number): Promise<Outcome> {
    const { askAsPod, file } = this.#options
    const servers = await this.#options.servers()
    this.servers = servers.map(({ address, port }) => (port === 53 ? address : `${address} port ${port}`)).join(', ')
    // NetworkManager and DHCP clients empty resolv.conf when they lose the network.
    if (servers.length === 0 && !this.#hasWorkedInThisRun) return 'skipped'
    if (this.#silent?.servers === this.servers && nowMs - this.#silent.atMs < airGapPauseMs) return 'skipped'
    // No file: none has worked yet.
    this.#worked ??= await readFile(file, 'utf8').catch(() => '')
    if (isAnswer(await askAsPod(rootName, soaType))) {
      this.#hasWorkedInThisRun = true
      // On a full disk it is remembered for this run alone.
      if (this.#worked !== this.servers) await writeFile(file, this.servers).catch(() => {})
      this.#worked = this.servers
      return 'passed'
    }
    this.answersHost = (await Promise.all(servers.map(answersHost))).includes(true)
    if (this.answersHost || this.#hasWorkedInThisRun || this.#worked === this.servers) return 'failed'
    this.#silent = { servers: this.servers, atMs: nowMs }
    return 'skipped'
  }
}

/** Queries the server from a new socket, bypassing the cluster's forwarder. */
async function answersHost({ address, port }: NameServer): Promise<boolean> {
  const query = dnsQuery(rootName, soaType)
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const timer = setTimeout(resolve, directTimeoutMs, false)
  let socket: Bun.udp.Socket<'buffer'> | undefined
  try {
    const data = (_: unknown, bytes: Buffer) => {
      if (bytes.length >= headerBytes && bytes[0] === query[0] && bytes[1] === query[1])
        resolve(isAnswer(bytes[3]! & 15))
    }
    const hostname = address.includes(':') ? '::' : '0.0.0.0'
    socket = await Bun.udpSocket({ hostname, socket: { data, error: () => resolve(false) } })
    socket.send(query, port, address)
    return await promise
  } catch {
    // There is no route to it.
    return false
  } finally {
    clearTimeout(timer)
    socket?.close()
  }
}
