import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { type Endpoint, resolveEndpoints } from '../swarm/endpoint.ts'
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

/** Sends requests to one witness. Errors say what is wrong with "it". */
export class WitnessClient {
  readonly #endpoint: string
  readonly #key: string | undefined
  /** The last address is kept, because DNS may fail together with the line. */
  #address: Endpoint | undefined
  #isAddressProven = false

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
    const { witness, outcome } = await this.#exchange(encodeRequest(request, '', signer))
    if (outcome === 'disk') throw new Error(failures.disk)
    return { key: witness, address: this.#address!.host }
  }

  async request(fields: Pick<WitnessRequest, 'log' | 'partner' | 'pairing'>, signer: Signer): Promise<WitnessResponse> {
    const send = (cookie: string): Promise<WitnessResponse> =>
      this.#exchange(
        encodeRequest({ ...fields, nonce: randomHex(16), cookie, sender: signer.key }, this.#key ?? '', signer),
      )
    let response = await send(noCookie)
    if (response.outcome === 'cookie') response = await send(response.cookie)
    if (response.outcome !== 'ok') throw new Error(failures[response.outcome])
    return response
  }

  async #exchange(request: Buffer): Promise<WitnessResponse> {
    if (!this.#isAddressProven) this.#address = (await resolveEndpoints([this.#endpoint]))[0] ?? this.#address
    const address = this.#address
    if (address === undefined) throw new Error('it has no IPv4 address')
    this.#isAddressProven = false
    const { promise, resolve, reject } = Promise.withResolvers<WitnessResponse>()
    let reason = `it does not respond on UDP port ${address.port}`
    // A failed send counts as a lost datagram.
    const socket = createSocket('udp4').on('error', () => {})
    socket.on('message', (datagram) => {
      const response = decodeResponse(datagram, request)
      if (response && response.witness === (this.#key ?? response.witness)) resolve(response)
      else if (response) reason = 'it has another key, as after the loss of its disk'
    })
    let sent = 0
    const send = (): void =>
      sent++ < attempts ? socket.send(request, address.port, address.host) : reject(new Error(reason))
    const timer = setInterval(send, attemptMs)
    try {
      send()
      const response = await promise
      this.#isAddressProven = true
      return response
    } finally {
      clearInterval(timer)
      socket.close()
    }
  }
}
