import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import { type Endpoint, resolveEndpoints, resolveIpv6 } from '../swarm/endpoint.ts'
import {
  decodeResponse,
  encodeRequest,
  noCookie,
  type Signer,
  signerOf,
  type WitnessRequest,
  type WitnessResponse,
} from './witness-protocol.ts'

const [attempts, attemptMs] = [3, 800]
const randomHex = (bytes: number): string => randomBytes(bytes).toString('hex')

const failures: Record<Exclude<WitnessResponse['outcome'], 'ok'>, string> = {
  unverified: "it does not accept this node's signature",
  cookie: "this node's public address changes with each request",
  full: 'it has reached its limit of logs',
  disk: 'it cannot write to its disk',
}

type Reply = WitnessResponse & { address: Endpoint }

/** Sends requests to one witness. Errors say what is wrong with "it". */
export class WitnessClient {
  readonly #endpoint: string
  readonly #key: string | undefined
  /** The last IPv4 and IPv6 address are kept, because DNS may fail together with the line. */
  #resolved: (Endpoint | undefined)[] = []
  /** The address that responded to the last request. */
  #proven: Endpoint | undefined

  /** @param endpoint `HOST:PORT` */
  constructor(endpoint: string, key: string | undefined) {
    this.#endpoint = endpoint
    this.#key = key
  }

  /** Returns its key and IP address. It stores nothing for this. */
  async identify(): Promise<{ key: string; address: string }> {
    const signer = signerOf(randomHex(32))
    const request = {
      nonce: randomHex(16),
      cookie: noCookie,
      log: randomHex(16),
      sender: signer.key,
      partner: signer.key,
      pairing: 0,
    }
    const { witness, outcome, address } = await this.#exchange(encodeRequest(request, '', signer))
    if (outcome === 'disk') throw new Error(failures.disk)
    return { key: witness, address: address.host }
  }

  async request(fields: Pick<WitnessRequest, 'log' | 'partner' | 'pairing'>, signer: Signer): Promise<WitnessResponse> {
    const send = (cookie: string, to?: Endpoint): Promise<Reply> =>
      this.#exchange(
        encodeRequest({ ...fields, nonce: randomHex(16), cookie, sender: signer.key }, this.#key ?? '', signer),
        to,
      )
    let response = await send(noCookie)
    // A cookie is valid for one of this node's addresses, so the family must stay the same.
    if (response.outcome === 'cookie') response = await send(response.cookie, response.address)
    if (response.outcome !== 'ok') throw new Error(failures[response.outcome])
    return response
  }

  async #resolve(): Promise<Endpoint[]> {
    const found = await Promise.all([resolveEndpoints([this.#endpoint]), resolveIpv6([this.#endpoint])])
    this.#resolved = found.map(([first], family) => first ?? this.#resolved[family])
    return this.#resolved.filter((address) => address !== undefined)
  }

  /** Without a proven address, it sends over both families and takes the first response. */
  async #exchange(request: Buffer, to = this.#proven): Promise<Reply> {
    const addresses = to ? [to] : await this.#resolve()
    if (addresses.length === 0) throw new Error('it has no IP address')
    this.#proven = undefined
    const { promise, resolve, reject } = Promise.withResolvers<Reply>()
    let reason = `it does not respond on UDP port ${addresses[0]!.port}`
    const paths = addresses.map((address) => {
      // A failed send counts as a lost datagram.
      const socket = createSocket(isIPv6(address.host) ? 'udp6' : 'udp4').on('error', () => {})
      socket.on('message', (datagram) => {
        const response = decodeResponse(datagram, request)
        if (response && response.witness === (this.#key ?? response.witness)) resolve({ ...response, address })
        else if (response) reason = 'it has another key, as after the loss of its disk'
      })
      return { socket, ...address }
    })
    let sent = 0
    const send = (): void => {
      if (sent++ < attempts) for (const { socket, port, host } of paths) socket.send(request, port, host)
      else reject(new Error(reason))
    }
    const timer = setInterval(send, attemptMs)
    try {
      send()
      const reply = await promise
      this.#proven = reply.address
      return reply
    } finally {
      clearInterval(timer)
      for (const { socket } of paths) socket.close()
    }
  }
}
