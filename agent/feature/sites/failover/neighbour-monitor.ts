import { uptime } from 'node:os'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { bootMs, roundMs } from '../../../control/object/failover-timing.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { NeighbourWatch, Silence } from './neighbour-watch.ts'
import type { Probes } from './prober.ts'
import type { NeighbourStatus } from './rpc.ts'
import { noWitness, probeFailed } from './warnings.ts'

export interface Neighbour {
  name: string
  address: string
  isLinked: boolean
}

interface ProbingHost {
  uptimeMs(): number
  /** Resolves with the function that opens the sockets. */
  loadProber(): Promise<() => Probes>
}

const thisHost: ProbingHost = {
  uptimeMs: () => uptime() * 1000,
  async loadProber() {
    const { Prober } = await import('./prober.ts')
    return () => new Prober()
  },
}

interface MonitorOptions {
  /** The failover simulator replaces it. */
  host?: ProbingHost
  watch: NeighbourWatch
  /** The witnesses that the Site names. */
  witnesses(): Promise<string[]>
  report(silent: string[]): void
  log: Logger
}

const neighboursAsWitnesses = 3

/** Probes the neighbours whose links are down. While all links are up, it has no timer and no socket. */
export class NeighbourMonitor {
  readonly #options: MonitorOptions
  readonly #host: ProbingHost
  readonly #watch: NeighbourWatch
  readonly #rounds = new Reconciler({
    reconcile: () => this.#round(),
    failed: ({ message }) => {
      this.#error = message
    },
    retry: 10_000,
  })
  #neighbours: readonly Neighbour[] = []
  #suspects: readonly string[] = []
  #prober: Probes | undefined
  #error: string | undefined
  #waitsAfterBoot = true

  constructor(options: MonitorOptions) {
    this.#options = options
    this.#host = options.host ?? thisHost
    this.#watch = options.watch
  }

  set(neighbours: readonly Neighbour[], suspects = this.#suspects): void {
    const before = this.#unlinked
    this.#neighbours = neighbours
    this.#suspects = suspects
    for (const { name, isLinked } of neighbours) if (isLinked && !suspects.includes(name)) this.#watch.linked(name)
    this.#options.report(this.#watch.reported)
    // A round that is under way gets its whole time.
    if ([...this.#unlinked.keys()].some((name) => !before.has(name))) this.#rounds.wakeAfter(this.#prober ? roundMs : 0)
  }

  /** Probes these neighbours although their links have not failed yet. */
  suspect(names: readonly string[]): void {
    if (names.join() !== this.#suspects.join()) this.set(this.#neighbours, names)
  }

  /** Lets a host that has just booted report its neighbours. */
  endBootWait(): void {
    this.#waitsAfterBoot = false
  }

  hasOutlived(name: string, contactMs: number): boolean {
    return this.#watch.hasOutlived(name, contactMs, performance.now())
  }

  /** For how much longer the neighbours may still be booting after a common power cut. */
  get bootWaitMs(): number {
    return this.#waitsAfterBoot ? Math.max(0, Math.round(bootMs - this.#host.uptimeMs())) : 0
  }

  quietMs(name: string): number | undefined {
    return this.#watch.quietMs(name, performance.now())
  }

  silenceOf(name: string): Silence | undefined {
    return this.#watch.silenceOf(name)
  }

  get status(): NeighbourStatus[] {
    const { silent } = this.#watch
    return this.#neighbours.map(({ name, address, isLinked }) => ({
      name,
      address,
      state: isLinked ? 'linked' : silent.includes(name) ? 'silent' : 'probing',
    }))
  }

  get warnings(): Warning[] {
    const { unwitnessed } = this.#watch
    if (this.#error !== undefined) return [probeFailed(this.#error)]
    return unwitnessed.length > 0 ? [noWitness(unwitnessed)] : []
  }

  async stop(): Promise<void> {
    await this.#rounds.stop()
    this.#prober?.close()
  }

  get #unlinked(): Map<string, string> {
    return new Map(
      this.#neighbours
        .filter(({ name, isLinked }) => !isLinked || this.#suspects.includes(name))
        .map(({ name, address }) => [name, address]),
    )
  }

  async #round(): Promise<number | undefined> {
    const { witnesses, report, log } = this.#options
    const [openProber, named] = await Promise.all([this.#host.loadProber(), witnesses()])
    const unlinked = this.#unlinked
    const results = this.#prober?.collect().filter(({ name }) => unlinked.has(name)) ?? []
    const before = this.#watch.silent
    const nextMs = this.#watch.round(
      results,
      performance.now(),
      this.#waitsAfterBoot ? this.#host.uptimeMs() : Infinity,
    )
    const { silent } = this.#watch
    for (const node of silent)
      if (!before.includes(node)) log.info('a neighbour does not respond on the local network', { node })
    report(this.#watch.reported)
    this.#error = undefined
    if (unlinked.size === 0) {
      this.#prober?.close()
      this.#prober = undefined
      return undefined
    }
    const linked = this.#neighbours.filter(({ isLinked }) => isLinked).slice(0, neighboursAsWitnesses)
    this.#prober ??= openProber()
    this.#prober.ask(unlinked, [...linked.map(({ address }) => address), ...named])
    return results.length < unlinked.size ? roundMs : nextMs
  }
}
