import { randomInt } from 'node:crypto'
import type { Socket } from 'node:net'
import { addAbortSignal } from 'node:stream'
import { connectTo } from '../../../mesh/outbound/connect.ts'
import {
  type DnsRecord,
  type DnsResponse,
  parseResponse,
  queryMessage,
  shorts,
  types,
  type Update,
  updateMessage,
} from './messages.ts'
import { SignedExchange } from './tsig.ts'
import type { TsigKey } from './tsig-key.ts'

const notAuthorized = 9
const timeoutMs = 20_000
const maxResponseMb = 8

export interface PrimaryServerOptions {
  host: string
  port: number
  key: TsigKey
  /** For a caller that verifies the outcome in another way. */
  acceptsUnsigned?: boolean
  signal?: AbortSignal
}

/** A client of a zone's primary DNS server, over TCP and with TSIG. Errors say what to check, and never quote the key. */
export class PrimaryServer {
  /** For messages. */
  readonly address: string
  readonly #options: PrimaryServerOptions

  constructor(options: PrimaryServerOptions) {
    const { host, port } = options
    this.#options = options
    this.address = port === 53 ? host : `${host.includes(':') ? `[${host}]` : host}:${port}`
  }

  /** The SOA record if the name is a zone of this server, or the CNAME record if it is an alias in one. */
  async querySoa(name: string): Promise<DnsRecord | undefined> {
    const { isAuthoritative, answers } = await this.#ask(queryMessage(randomInt(65536), name, types.SOA))
    return isAuthoritative ? answers[0] : undefined
  }

  /** Returns the response code, which is 0 for success. */
  async update(zone: string, update: Update): Promise<number> {
    return (await this.#ask(updateMessage(randomInt(65536), zone, update))).code
  }

  /** All records of the zone. Rejects unless the transfer is complete. */
  async transfer(zone: string): Promise<DnsRecord[]> {
    const isComplete = (records: DnsRecord[]) => records.length > 1 && records.at(-1)!.type === types.SOA
    const { code, answers } = await this.#ask(queryMessage(randomInt(65536), zone, types.AXFR), isComplete)
    if (code !== 0)
      throw new Error(
        `${this.address} refused to transfer the zone ${zone} (RCODE ${code}): add the key to allow-transfer`,
      )
    return answers.slice(0, -1)
  }

  async #ask(request: Buffer, isComplete: (answers: DnsRecord[]) => boolean = () => true): Promise<DnsResponse> {
    const exchange = new SignedExchange(request, this.#options.key, Date.now())
    const answers: DnsRecord[] = []
    for await (const message of this.#messages(exchange.request)) {
      const { response, isAuthentic } = this.#read(message, exchange)
      if (response.code === notAuthorized)
        throw new Error(`${this.address} rejected the TSIG key: check its name, algorithm and secret, and both clocks`)
      answers.push(...response.answers)
      if (response.code === 0 && !isComplete(answers)) continue
      if (response.code === 0 && !isAuthentic && !this.#options.acceptsUnsigned)
        throw new Error(
          `the response of ${this.address} is not signed with the TSIG key: give the zone's primary server`,
        )
      return { ...response, answers }
    }
    throw this.#noResponse('closed')
  }

  #read(message: Buffer, exchange: SignedExchange): { response: DnsResponse; isAuthentic: boolean } {
    try {
      const response = parseResponse(message)
      return { response, isAuthentic: exchange.verify(message, response) }
    } catch (cause) {
      throw new Error(`${this.address} sent a malformed DNS message: check the address and the port`, { cause })
    }
  }

  async *#messages(request: Buffer): AsyncGenerator<Buffer> {
    const { host, port, signal } = this.#options
    signal?.throwIfAborted()
    const deadline = AbortSignal.any([signal ?? [], AbortSignal.timeout(timeoutMs)].flat())
    let socket: Socket | undefined
    let pending = Buffer.alloc(0)
    let sizeBytes = 0
    try {
      socket = addAbortSignal(deadline, await connectTo(host, port, deadline))
      socket.write(Buffer.concat([shorts(request.length), request]))
      for await (const chunk of socket as AsyncIterable<Buffer>) {
        sizeBytes += chunk.length
        if (sizeBytes > maxResponseMb * 1e6) break
        pending = Buffer.concat([pending, chunk])
        while (pending.length >= 2 && pending.length >= 2 + pending.readUInt16BE(0)) {
          const end = 2 + pending.readUInt16BE(0)
          yield pending.subarray(2, end)
          pending = pending.subarray(end)
        }
      }
    } catch (error) {
      throw this.#noResponse(
        deadline.aborted ? 'timeout' : ((error as NodeJS.ErrnoException).code ?? (error as Error).message),
      )
    } finally {
      socket?.destroy()
    }
    if (sizeBytes > maxResponseMb * 1e6)
      throw new Error(
        `the zone at ${this.address} is larger than ${maxResponseMb} MB: delegate a subdomain to a zone of its own`,
      )
  }

  #noResponse(reason: string): Error {
    return new Error(`the DNS server ${this.address} did not respond over TCP (${reason})`)
  }
}
