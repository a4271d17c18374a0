import HyperDHT, { type Address } from 'hyperdht'
import { backoffMs } from '../../clock/backoff.ts'
import type { Dht } from '../dht-choice.ts'
import { formatEndpoint, resolveEndpoints } from '../endpoint.ts'

/** The pause between two rounds of pings while the DHT is silent. It grows further while rendezvous serve instead. */
const whileIsolated = { firstMs: 5000, maxMs: 20_000 }
const besideRendezvous = { firstMs: 5000, maxMs: 600_000 }
/** After the first round, the remembered nodes take turns. */
const rememberedPerRound = 2
/** Only these rounds resolve names and retransmit, which a slow or lossy line needs. */
const roundsPerThorough = 4

export interface BootstrapOptions {
  /** Read anew in each round. */
  readonly dht: Dht
  /** Asked whenever the routing table is empty. `RelayDirectory` retries them. */
  rendezvous: readonly Address[]
  /** Nodes of the DHT that have answered earlier. */
  remembered(): readonly Address[]
}

/**
 * Gets a node into the DHT. dht-rpc 6.27 adds every bootstrap node to each search, and waits seconds for a dead one. This
 * pings them all at once instead, and only those that answer enter the routing table.
 */
export class BootstrapNodes {
  /** Called when the DHT answers after a round in which it did not. */
  recovered: () => void = () => {}
  readonly #node: HyperDHT
  readonly #options: BootstrapOptions
  readonly #resolved = new Map<string, Address[]>()
  /** The first node that answers in the round that is under way. */
  #round: Promise<Address | undefined> | undefined
  #failedRounds = 0
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(node: HyperDHT, options: BootstrapOptions) {
    this.#node = node
    this.#options = options
    node.once('close', () => clearTimeout(this.#timer))
  }

  /** Where a search starts when the routing table is empty. During an outage, searches cause no further pings. */
  async first(): Promise<Address | undefined> {
    return this.#timer === undefined ? this.ping() : undefined
  }

  /** Starts a round, unless one is under way. */
  ping(): Promise<Address | undefined> {
    this.#round ??= this.#startRound()
    return this.#round
  }

  /** Ends the pause of an outage. */
  networkChanged(): void {
    if (this.#failedRounds === 0) return
    this.#failedRounds = Math.min(this.#failedRounds, 1)
    this.ping()
  }

  #startRound(): Promise<Address | undefined> {
    clearTimeout(this.#timer)
    const { dht, rendezvous } = this.#options
    const round = this.#failedRounds
    const isThorough = round % roundsPerThorough === 0
    const pings = new Map<string, Promise<Address>>()
    const ping = (address: Address): Promise<Address> => {
      const name = formatEndpoint(address)
      const reply = pings.get(name) ?? this.#node.ping(address, { retry: isThorough }).then(() => address)
      pings.set(name, reply)
      return reply
    }
    const configured = endpointsOf(dht).map(async (endpoint) => {
      if (isThorough || !this.#resolved.get(endpoint)?.length)
        this.#resolved.set(endpoint, await resolveEndpoints([endpoint]))
      return Promise.any(this.#resolved.get(endpoint)!.map(ping))
    })
    const inDht = Promise.any([...configured, ...this.#rememberedOf(round).map(ping)])
    const first = Promise.any([inDht, ...(round === 0 ? rendezvous.map(ping) : [])]).catch(() => undefined)
    Promise.allSettled([inDht, first]).then(([{ status }]) => this.#ended(status === 'fulfilled' || dht === 'none'))
    return first
  }

  #rememberedOf(round: number): readonly Address[] {
    const all = this.#options.remembered()
    if (round === 0 || all.length <= rememberedPerRound) return all
    const start = (round * rememberedPerRound) % all.length
    return [...all, ...all].slice(start, start + rememberedPerRound)
  }

  #ended(isReached: boolean): void {
    this.#round = this.#timer = undefined
    if (this.#node.destroyed) return
    if (isReached) {
      const wasDown = this.#failedRounds > 0
      this.#failedRounds = 0
      if (wasDown) this.recovered()
      return
    }
    const policy = this.#node.toArray({ limit: 1 }).length === 0 ? whileIsolated : besideRendezvous
    this.#timer = setTimeout(() => this.ping(), backoffMs(policy, ++this.#failedRounds)).unref()
  }
}

/** HyperDHT writes its own bootstrap nodes as `ADDRESS@NAME:PORT`. */
export function endpointsOf(dht: Dht): readonly string[] {
  if (dht !== 'public') return dht === 'none' ? [] : dht.hosts
  // Tests put their own DHT in the place of the public one.
  if (process.env.SKEIN_TEST_PUBLIC_DHT) return [process.env.SKEIN_TEST_PUBLIC_DHT]
  return HyperDHT.BOOTSTRAP.flatMap((text) => {
    const [hosts = '', port] = text.split(':')
    return hosts.split('@').map((host) => `${host}:${port}`)
  })
}
