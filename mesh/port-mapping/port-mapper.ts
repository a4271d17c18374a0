import type { Clock } from '../clock/clock.ts'
import type { Logger } from '../logger/logger.ts'
import { type Endpoint, formatEndpoint, isGlobal } from '../swarm/endpoint.ts'
import { clients } from './clients.ts'
import { findGateway, type NoGateway } from './gateway.ts'
import {
  GatewayError,
  type GatewayProblem,
  type Lease,
  type MappingRequest,
  noPublicAddress,
  type Owner,
  type Protocol,
  protocols,
} from './mapping.ts'
import { afterAddressChange, afterDoubt, afterFailure, afterGrant, type Schedule, unasked } from './renewal.ts'

export interface MappingStatus {
  /** `mapped` means that the router granted a mapping, not that a packet has arrived through it. */
  state: 'off' | 'unneeded' | 'asking' | 'mapped' | NoGateway | GatewayProblem
  gateway?: string
  /** These three are present while `mapped`. `endpoint` is the router's `host:port`. */
  protocol?: Protocol
  endpoint?: string
  internalPort?: number
  /** With `no-public-address`, if the router tells it. */
  externalHost?: string
  /** Why the last request failed. */
  problem?: string
}

export interface PortMapperOptions {
  owner: Owner
  clock: Pick<Clock, 'monotonicMs'>
  log: Logger
  /** Called when the mapped endpoint changes. */
  changed(endpoint: Endpoint | undefined): void
}

export interface Wanted {
  internalPort: number
  /** This host's public address as others see it. A change starts a new request. */
  seenHost?: string
}

const attemptTimeoutMs = 30_000
const releaseTimeoutMs = 2000

/** Keeps one UDP port mapped on the default gateway. It has no timer: the owner calls `reconcile`, never twice at a time. */
export class PortMapper {
  readonly #options: PortMapperOptions
  #status: MappingStatus = { state: 'off' }
  #request: MappingRequest | undefined
  /** Kept after it has expired, because a permanent lease still has to be deleted. */
  #lease: Lease | undefined
  #schedule: Schedule = unasked
  #seenHost: string | undefined

  constructor(options: PortMapperOptions) {
    this.#options = options
  }

  get status(): MappingStatus {
    return this.#status
  }

  /** Reports a sign that the router may have restarted, such as a lost link. The next `reconcile` renews early. */
  doubt(): void {
    this.#schedule = afterDoubt(this.#schedule)
  }

  /**
   * Creates, renews or deletes the mapping if that is due. Returns the milliseconds until the next call, or undefined if
   * there is nothing to do until the network or `wanted` changes. `signal` ends a request, but not a deletion.
   */
  async reconcile(wanted: Wanted | 'off' | 'public' | 'unneeded', signal?: AbortSignal): Promise<number | undefined> {
    const { owner, clock } = this.#options
    const gateway = await findGateway()
    // The former gateway is not addressed any more. Its mapping expires.
    if (!Bun.deepEquals(gateway, this.#request?.gateway)) this.#lease = undefined
    if (typeof wanted === 'string') return this.#reset({ state: wanted })
    if (typeof gateway === 'string') return this.#reset({ state: gateway })
    const request = { gateway, owner, internalPort: wanted.internalPort }
    if (!Bun.deepEquals(request, this.#request)) await this.#reset({ state: 'asking', gateway: gateway.host })
    this.#request = request
    if (wanted.seenHost !== this.#seenHost) this.#schedule = afterAddressChange(this.#schedule)
    this.#seenHost = wanted.seenHost
    if (clock.monotonicMs() >= this.#schedule.dueMs)
      await this.#ask(request, AbortSignal.any([signal ?? [], AbortSignal.timeout(attemptTimeoutMs)].flat()))
    return Math.max(0, this.#schedule.dueMs - clock.monotonicMs())
  }

  async #ask(request: MappingRequest, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options
    const { internalPort, gateway } = request
    const askedMs = clock.monotonicMs()
    const held = this.#lease
    const errors = new Map<Protocol, GatewayError>()
    // While a lease is valid, another protocol would create a second mapping.
    const allowed = held && askedMs < this.#schedule.expiresMs ? [] : protocols
    for (const protocol of new Set([held?.protocol ?? [], allowed].flat())) {
      try {
        const lease = await clients[protocol].map({ ...request, heldPort: held?.external.port }, signal)
        this.#lease = lease
        if (!isGlobal(lease.external.host)) {
          await this.#release()
          throw noPublicAddress(lease.external.host)
        }
        this.#schedule = afterGrant(askedMs, lease.lifetimeSeconds)
        const endpoint = formatEndpoint(lease.external)
        return this.#report(
          { state: 'mapped', gateway: gateway.host, protocol, endpoint, internalPort },
          lease.external,
        )
      } catch (error) {
        if (!(error instanceof GatewayError)) throw error
        errors.set(protocol, error)
      }
    }
    const failure = failureOf(errors)
    const nowMs = clock.monotonicMs()
    if (failure.state === 'no-public-address') this.#schedule = { ...this.#schedule, expiresMs: nowMs }
    this.#schedule = afterFailure(this.#schedule, nowMs)
    // Withdrawing the endpoint costs a message to every peer, so one lost renewal does not do it.
    if (nowMs < this.#schedule.expiresMs) this.#status = { ...this.#status, problem: failure.problem }
    else this.#report({ ...failure, gateway: gateway.host })
  }

  async #reset(status: MappingStatus): Promise<undefined> {
    this.#request = undefined
    this.#schedule = unasked
    await this.#release()
    this.#report(status)
  }

  async #release(): Promise<void> {
    const lease = this.#lease
    this.#lease = undefined
    await lease?.release(AbortSignal.timeout(releaseTimeoutMs)).catch(({ message }: Error) => {
      this.#options.log.warn('the port mapping was not deleted', { port: lease.external.port, error: message })
    })
  }

  #report(status: MappingStatus, endpoint?: Endpoint): void {
    const before = this.#status
    this.#status = status
    if (status.endpoint !== before.endpoint) this.#options.changed(endpoint)
    if (status.state !== 'asking' && (status.state !== before.state || status.endpoint !== before.endpoint))
      this.#options.log.info('port mapping changed', { ...status })
  }
}

/** The most informative of the protocols' errors. */
function failureOf(errors: ReadonlyMap<Protocol, GatewayError>): MappingStatus {
  const behindNat = [...errors.values()].filter(({ code }) => code === 'no-public-address')
  const best = behindNat.find(({ externalHost }) => externalHost) ?? behindNat[0]
  if (best) return { state: best.code, externalHost: best.externalHost, problem: best.message }
  return {
    state: [...errors.values()].some(({ code }) => code === 'refused') ? 'refused' : 'unsupported',
    problem: [...errors].map(([protocol, { message }]) => `${protocol}: ${message}`).join('; '),
  }
}
