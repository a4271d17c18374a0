import type { Address } from 'hyperdht'
import type { Logger } from '../logger/logger.ts'
import { formatEndpoint, resolveEndpoints } from './endpoint.ts'
import type { Relay, RendezvousPlugin } from './rendezvous-plugin.ts'

/** Those that do not answer are asked at each look, the others now and then: one that restarts has forgotten everybody. */
const lookEveryMs = 5000
const probeEveryMs = 10_000
/** More candidates are left out: the first ones named are the ones that were configured. */
const maxCandidates = 32
const missesUntilGone = 2

interface Entry {
  address: Address
  /** `host:port` as it was named. */
  endpoint: string
  relay?: Relay
  rttMs: number
  misses: number
  /** Where this node is seen from there: a router that restarts may show it elsewhere. */
  seenAt?: string
  askedAtMs: number
  asking?: Promise<void>
}

interface RelayHandlers {
  /** This node itself would answer there. */
  isOwn(address: Address): boolean
  /** A node begins to answer, was started anew, or sees this one elsewhere: it knows no way to this node any more. */
  found(node: Address): void
  /** One that answered does not any more, or is left out. */
  gone(): void
}

/**
 * Which of the public hosts that this node has heard of answer as rendezvous, and the relays beside them: asked again and
 * again, and when the list or the network changes. Names are resolved anew while somebody does not answer.
 */
export class RelayDirectory {
  readonly #plugin: RendezvousPlugin
  readonly #log: Logger
  readonly #handlers: RelayHandlers
  readonly #entries = new Map<string, Entry>()
  readonly #timer: ReturnType<typeof setInterval>
  #endpoints: readonly string[] = []
  #isClosed = false

  constructor(plugin: RendezvousPlugin, log: Logger, handlers: RelayHandlers) {
    this.#plugin = plugin
    this.#log = log
    this.#handlers = handlers
    this.#timer = setInterval(() => this.#look(), lookEveryMs)
    this.#timer.unref()
  }

  /** `host:port` of hosts that may be rendezvous, those that were configured first. Resolves when their names are. */
  async setCandidates(endpoints: readonly string[]): Promise<void> {
    this.#endpoints = [...new Set(endpoints)]
    await this.#resolve()
  }

  /** Asks all at once; those that answer are known when it resolves (at the latest after some 4 s). */
  async probe(): Promise<void> {
    await Promise.all([...this.#entries.values()].map((entry) => this.#ask(entry)))
  }

  /** The nodes that answer, the nearest first. */
  get answering(): Address[] {
    return this.#live().map(({ address }) => address)
  }

  /** One of the nearer relays by chance, so that the next try takes another one; null when there is none. */
  choose(): Buffer | null {
    const live = this.#live()
    const near = live.filter(({ rttMs }) => rttMs <= 2 * live[0]!.rttMs + 20)
    if (near.length === 0) return null
    return near[Math.floor(Math.random() * near.length)]!.relay!.publicKey
  }

  addressOf(publicKey: Buffer): Address | undefined {
    return this.#live().find(({ relay }) => relay?.publicKey.equals(publicKey))?.relay?.address
  }

  close(): void {
    this.#isClosed = true
    clearInterval(this.#timer)
    this.#entries.clear()
  }

  #live(): Entry[] {
    const live = [...this.#entries.values()].filter(({ relay }) => relay !== undefined)
    return live.sort((a, b) => a.rttMs - b.rttMs)
  }

  #look(): void {
    const entries = [...this.#entries.values()]
    const answering = new Set(entries.flatMap(({ relay, misses, endpoint }) => (relay && misses === 0 ? endpoint : [])))
    if (this.#endpoints.some((endpoint) => !answering.has(endpoint))) this.#resolve()
    const dueMs = performance.now() - probeEveryMs
    for (const entry of entries) if (!answering.has(entry.endpoint) || entry.askedAtMs <= dueMs) this.#ask(entry)
  }

  async #resolve(): Promise<void> {
    const endpoints = this.#endpoints
    const resolved = await Promise.all(endpoints.map((endpoint) => resolveEndpoints([endpoint])))
    if (this.#endpoints !== endpoints || this.#isClosed) return
    const wanted = new Map<string, Entry>()
    for (const [index, endpoint] of endpoints.entries()) {
      for (const address of resolved[index]!) {
        const name = formatEndpoint(address)
        if (wanted.size >= maxCandidates || wanted.has(name) || this.#handlers.isOwn(address)) continue
        wanted.set(name, this.#entries.get(name) ?? { address, endpoint, rttMs: 0, misses: 0, askedAtMs: 0 })
      }
    }
    this.#replace(wanted)
  }

  #replace(wanted: ReadonlyMap<string, Entry>): void {
    let hasLost = false
    for (const [name, { relay, misses, endpoint }] of this.#entries) {
      // A name server that is silent, or names several in turn, says nothing against one that answers.
      const isKept = relay !== undefined && misses === 0 && this.#endpoints.includes(endpoint)
      if (wanted.has(name) || isKept) continue
      this.#entries.delete(name)
      hasLost ||= relay !== undefined
    }
    for (const [name, entry] of wanted) {
      if (this.#entries.has(name)) continue
      this.#entries.set(name, entry)
      this.#ask(entry)
    }
    if (hasLost) this.#handlers.gone()
  }

  /** One question at a time. */
  #ask(entry: Entry): Promise<void> {
    entry.asking ??= this.#askOne(entry).finally(() => {
      entry.asking = undefined
    })
    return entry.asking
  }

  async #askOne(entry: Entry): Promise<void> {
    entry.askedAtMs = performance.now()
    const answer = await this.#plugin.ask(entry.address).catch(() => undefined)
    const address = formatEndpoint(entry.address)
    if (this.#entries.get(address) !== entry) return
    const { relay: before, seenAt } = entry
    if (answer === undefined) {
      entry.misses++
      if (entry.misses >= missesUntilGone) entry.relay = undefined
      if (before !== undefined && entry.relay === undefined) {
        this.#log.info('a rendezvous no longer answers', { address })
        this.#handlers.gone()
      }
      return
    }
    Object.assign(entry, answer, { misses: 0 })
    // Another key is another process, which has forgotten who was announced there.
    const isSame = before?.publicKey.equals(answer.relay.publicKey) ?? false
    if (isSame && seenAt === answer.seenAt) return
    const { rttMs } = answer
    if (isSame) this.#log.info('a rendezvous sees this node elsewhere than before', { address })
    else this.#log.info('a rendezvous answers', { address, rttMs })
    this.#handlers.found(entry.address)
  }
}
