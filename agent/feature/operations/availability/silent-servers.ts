import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { Prober, type Probes } from '../../sites/failover/index.ts'

export interface Neighbour {
  name: string
  address: string
  /** Set while its agent is not heard: for how long it had been silent when that was noticed. */
  silentForMs?: number
}

export interface Silence {
  /** Cluster time at which the server was last heard. */
  heardMs: number
  /** `agent`: the server answers, so its pods keep running. `unwitnessed`: no other device answers either. */
  finding: 'pending' | 'agent' | 'lost' | 'unwitnessed'
}

interface Options {
  nowMs(): number
  changed(): void
  log: Logger
  openProber?(): Probes
}

const roundMs = 400
/** After the first minute of a silence. */
const slowRoundMs = 4000
/** One lost frame must not cause an outage. */
const missesUntilLost = 2
const maxWitnesses = 3

/**
 * Finds out whether a neighbour whose agent is silent has lost its power or its cable, or whether this node has lost its own cable.
 * Failover asks the same only after a link has failed, which a short outage does not cause. It is idle while all neighbours are heard.
 */
export class SilentServers {
  readonly silences = new Map<string, Silence & { misses: number; noticedMs: number }>()
  readonly #options: Options
  readonly #rounds: Reconciler
  #neighbours: readonly Neighbour[] = []
  #prober: Probes | undefined

  constructor(options: Options) {
    this.#options = options
    this.#rounds = new Reconciler({
      reconcile: () => this.#round(),
      failed: ({ message }) => {
        options.log.debug('silent neighbours could not be probed', { error: message })
        for (const silence of this.silences.values()) if (silence.finding !== 'lost') silence.finding = 'unwitnessed'
        options.changed()
      },
      retry: slowRoundMs,
    })
  }

  /** Set if this node hears nothing on its network: when it last heard a neighbour. */
  get disconnectedMs(): number | undefined {
    const all = [...this.silences.values()]
    const hearsNoServer = all.length === this.#neighbours.length && all.every(({ finding }) => finding !== 'agent')
    const unwitnessed = all.filter(({ finding }) => finding === 'unwitnessed')
    return hearsNoServer && unwitnessed.length > 0 ? Math.min(...unwitnessed.map(({ heardMs }) => heardMs)) : undefined
  }

  get isDeciding(): boolean {
    return this.silences.values().some(({ finding }) => finding === 'pending')
  }

  set(neighbours: readonly Neighbour[]): void {
    this.#neighbours = neighbours
    const nowMs = this.#options.nowMs()
    const silent = neighbours.filter(({ silentForMs }) => silentForMs !== undefined)
    for (const name of this.silences.keys()) if (!silent.some((one) => one.name === name)) this.silences.delete(name)
    for (const { name, silentForMs } of silent.filter(({ name }) => !this.silences.has(name))) {
      this.silences.set(name, { heardMs: nowMs - silentForMs!, finding: 'pending', misses: 0, noticedMs: nowMs })
      this.#rounds.wakeAfter(this.#prober ? roundMs : 0)
    }
  }

  async stop(): Promise<void> {
    await this.#rounds.stop()
    this.#prober?.close()
  }

  #round(): number | undefined {
    const { nowMs, changed, openProber = () => new Prober() } = this.#options
    for (const { name, hasResponded, hasWitness } of this.#prober?.collect() ?? []) {
      const silence = this.silences.get(name)
      if (silence === undefined) continue
      const before = silence.finding
      if (hasResponded) Object.assign(silence, { finding: 'agent', heardMs: nowMs(), misses: 0 })
      else if (++silence.misses >= missesUntilLost) silence.finding = hasWitness ? 'lost' : 'unwitnessed'
      // The silence so far was this node's own, so the neighbour gets its time to be heard again.
      if (before === 'unwitnessed' && silence.finding === 'lost')
        Object.assign(silence, { finding: 'pending', heardMs: nowMs(), misses: 0 })
      if (silence.finding !== before) changed()
    }
    // A server that boots answers before its pods run, so it stays lost until its agent is heard.
    const open = [...this.silences].filter(([, { finding }]) => finding !== 'lost')
    if (open.length === 0) {
      this.#prober?.close()
      this.#prober = undefined
      return undefined
    }
    const asked = this.#neighbours.filter(({ name }) => open.some(([silent]) => silent === name))
    const witnesses = this.#neighbours.filter(({ name }) => !this.silences.has(name)).slice(0, maxWitnesses)
    this.#prober ??= openProber()
    this.#prober.ask(
      new Map(asked.map(({ name, address }) => [name, address])),
      witnesses.map(({ address }) => address),
    )
    const isSettled = ([, { finding, misses, noticedMs }]: (typeof open)[number]): boolean =>
      nowMs() - noticedMs > 60_000 && (finding === 'unwitnessed' || (finding === 'agent' && misses === 0))
    return open.every(isSettled) ? slowRoundMs : roundMs
  }
}
