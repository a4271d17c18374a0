import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv6 } from 'node:net'
import { join } from 'node:path'
import { tryLockDirectory } from '../concurrency/directory-lock.ts'
import { createPrivateDirectory } from '../identity/private-file.ts'
import type { Logger } from '../logger/logger.ts'
import { grantAfter } from './arbiter.ts'
import { senderNetwork } from './sender-network.ts'
import { WitnessFile } from './witness-file.ts'
import {
  decodeRequest,
  digestOf,
  encodeResponse,
  type Signer,
  signerOf,
  type WitnessRequest,
  type WitnessResponse,
} from './witness-protocol.ts'

export interface WitnessOptions {
  directory: string
  host: string
  port: number
  log: Logger
  limits?: typeof witnessLimits
}

/** Beyond these, new logs are refused. No log is ever forgotten. The count for an address restarts with the process. */
const witnessLimits = { logs: 4096, logsPerAddress: 256 }
/** Requests that wait for the disk. Further ones are dropped, and their senders repeat them. */
const maxWaiting = 1024
/** A cookie is valid in its own period and the next. */
const cookiePeriodMs = 10_000

type Decision = Pick<WitnessResponse, 'outcome'> & Partial<WitnessResponse>

/** Grants each pairing once. A register belongs to one log and two node keys, and only those keys can read or change it. */
export class WitnessServer {
  readonly #options: WitnessOptions
  readonly #file: WitnessFile
  readonly #lock: Disposable
  readonly #signer: Signer
  readonly #socket: Socket
  readonly #cookieSecret = crypto.randomUUID()
  readonly #logsByAddress = new Map<string, number>()
  readonly #waiting = new Set<Promise<void>>()
  #isDiskFailing = false

  private constructor(options: WitnessOptions, file: WitnessFile, lock: Disposable) {
    this.#options = options
    this.#file = file
    this.#lock = lock
    this.#signer = signerOf(file.seed)
    this.#socket = createSocket(isIPv6(options.host) ? 'udp6' : 'udp4')
    const failed = ({ message }: Error): void => options.log.debug('a request was dropped', { error: message })
    this.#socket.on('error', failed).on('message', (datagram, from) => {
      if (this.#waiting.size >= maxWaiting) return
      const responded: Promise<void> = this.#respond(datagram, from)
        .catch(failed)
        .finally(() => this.#waiting.delete(responded))
      this.#waiting.add(responded)
    })
  }

  static async open(options: WitnessOptions): Promise<WitnessServer> {
    const { directory, host, port } = options
    await createPrivateDirectory(directory)
    const lock = tryLockDirectory(directory)
    if (lock === undefined) throw new Error(`another witness uses ${directory}: stop it, or choose another directory`)
    try {
      const server = new WitnessServer(options, await WitnessFile.open(join(directory, 'witness.json')), lock)
      await once(server.#socket.bind(port, host), 'listening').catch(({ message }: Error) => {
        server.#socket.close()
        throw new Error(`UDP port ${port} of ${host} cannot be used (${message}): choose another address or port`)
      })
      return server
    } catch (error) {
      lock[Symbol.dispose]()
      throw error
    }
  }

  get key(): string {
    return this.#signer.key
  }

  get port(): number {
    return this.#socket.address().port
  }

  async close(): Promise<void> {
    this.#socket.removeAllListeners('message')
    await Promise.all(this.#waiting)
    await once(this.#socket.close(), 'close')
    this.#lock[Symbol.dispose]()
  }

  async #respond(datagram: Buffer, { address, port }: RemoteInfo): Promise<void> {
    const request = decodeRequest(datagram, this.key)
    if (request === undefined) return
    let decision: Decision = request === 'unverified' ? { outcome: request } : this.#decide(request, address)
    try {
      await this.#file.flush()
      this.#isDiskFailing = false
    } catch (error) {
      if (!this.#isDiskFailing) this.#options.log.error('grants cannot be stored', { error: (error as Error).message })
      this.#isDiskFailing = true
      decision = { outcome: 'disk' }
    }
    const response = { cookie: this.#cookie(address, 0), pairing: 0, isToSender: false, ...decision }
    this.#socket.send(encodeResponse(response, datagram, this.#signer), port, address)
  }

  /** The first read creates the register, so a full witness is noticed before a pair relies on it. */
  #decide({ cookie, log, sender, partner, pairing }: WitnessRequest, address: string): Decision {
    const { limits = witnessLimits } = this.#options
    const register = digestOf(log, ...[sender, partner].sort())
    const to = sender < partner ? 'first' : 'second'
    const last = this.#file.grants.get(register)
    const grant = grantAfter(last, { pairing, to }) ?? last!
    if (grant !== last) {
      if (![0, 1].some((age) => cookie === this.#cookie(address, age))) return { outcome: 'cookie' }
      if (last === undefined) {
        const network = senderNetwork(address)
        const count = this.#logsByAddress.get(network) ?? 0
        if (this.#file.grants.size >= limits.logs || count >= limits.logsPerAddress) return { outcome: 'full' }
        this.#logsByAddress.set(network, count + 1)
      }
      this.#file.set(register, grant)
      if (pairing > 0) this.#options.log.info('a server may continue alone', { node: sender.slice(0, 8), address })
    }
    return { outcome: 'ok', pairing: grant.pairing, isToSender: grant.to === to }
  }

  #cookie(address: string, age: number): string {
    return digestOf(this.#cookieSecret, address, Math.floor(performance.now() / cookiePeriodMs) - age)
  }
}
