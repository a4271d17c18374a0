import { defaultTolerations } from '../../../../../../api/admission/default-tolerations.ts'
import { type LocalApi, startLocalApi } from '../../../../../../api/local/local-api.ts'
import type { Journal } from '../../../../../../mesh/branch/branch-rules.ts'
import { MemoryNetwork } from '../../../../../../mesh/branch/test/memory-network.ts'
import type { Clock } from '../../../../../../mesh/clock/clock.ts'
import type { LogFields, Logger } from '../../../../../../mesh/logger/logger.ts'
import type { Store } from '../../../../../../mesh/store/store.ts'
import { Random } from '../../../../../../test/random/random.ts'
import type { BoundFeatures } from './agent.ts'
import { ContainerChecks } from './container-checks.ts'
import { Host } from './host.ts'
import { startLeader } from './leader.ts'
import { Ledger } from './ledger.ts'
import { MainStore, sleep } from './main-store.ts'
import { StoreChecks } from './store-checks.ts'

export interface Site {
  name: string
  hosts: Host[]
  isLineUp: boolean
  latencyMs: number
}

/** One simulated cluster: the office, which has the quorum and never fails, and the sites. */
export class World {
  readonly random: Random
  readonly main: MainStore
  readonly network: MemoryNetwork
  readonly hosts = new Map<string, Host>()
  readonly sites: Site[] = []
  /** When the leader last heard each node. */
  readonly heard = new Map<string, number>()
  /** All that any node has tried to merge. */
  readonly journals: (Journal & { holder: Host })[] = []
  readonly containers = new ContainerChecks(this)
  readonly stores = new StoreChecks(this)
  readonly ledger = new Ledger(this)
  /** How often the interesting things happened. */
  readonly counts: Record<string, number> = {}
  api!: LocalApi
  /** The leader's features, in the histories of ../chain. */
  bound: BoundFeatures | undefined
  stopLeader: (() => Promise<unknown>) | undefined
  /** The first violation. */
  failure: string | undefined

  constructor(
    seed: number,
    readonly clock: Clock,
    readonly trace?: (line: string) => void,
  ) {
    this.random = new Random(seed)
    this.main = new MainStore(clock)
    this.network = new MemoryNetwork(this.random.next)
    this.network.reaches = (a, b) => this.hosts.get(a)!.sharesNetworkWith(this.hosts.get(b)!)
    this.main.listeners.add((transaction, events) => {
      this.stores.committedOnMain(transaction, events)
      this.ledger.committedOnMain(transaction, events)
    })
  }

  addSite(name: string, size: number, latencyMs: number, Kind = Host): Site {
    const site: Site = { name, hosts: [], isLineUp: true, latencyMs }
    for (let index = 1; index <= size; index++) {
      const host = new Kind(this, site, `${name}-${index}`, this.hosts.size + 1)
      site.hosts.push(host)
      this.hosts.set(host.name, host)
    }
    if (name !== 'office') this.sites.push(site)
    return site
  }

  async startApi(store: Store, peer: string, log: Logger): Promise<LocalApi> {
    const api = await startLocalApi({ store, peer, clock: this.clock, log })
    api.registry.admission.add(defaultTolerations)
    return api
  }

  /** A new leader knows nothing of what the former one has heard. */
  async electLeader(): Promise<void> {
    await this.stopLeader?.()
    this.heard.clear()
    this.note('leader elected', 'office')
    this.stopLeader = await startLeader(this)
  }

  setLine(site: Site, isUp: boolean): void {
    site.isLineUp = isUp
    this.changed(`line ${isUp ? 'up' : 'cut'}`, site.name)
  }

  /** Lets the agents notice a fault or a repair. */
  changed(what: string, where: string): void {
    this.note(what, where)
    for (const host of this.hosts.values()) host.noticeLinks()
  }

  note(what: string, detail: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1
    this.trace?.(`${what}: ${detail}`)
  }

  fail(invariant: string, detail: string): void {
    this.trace?.(`VIOLATION ${invariant}: ${detail}`)
    this.failure ??= `${invariant}: ${detail}`
  }

  /** Waits for a random time in the range. Throws if an invariant was violated, which ends the scenario. */
  async wait(fromMs: number, toMs = fromMs): Promise<void> {
    await sleep(this.random.integer(fromMs, toMs))
    if (this.failure) throw new Error(this.failure)
  }

  /** The invariant is violated if there is still a problem after the time. */
  async eventually(invariant: string, withinMs: number, problem: () => string | undefined): Promise<void> {
    const deadlineMs = performance.now() + withinMs
    for (let found = problem(); found; found = problem()) {
      if (performance.now() > deadlineMs) this.fail(invariant, found)
      await this.wait(2000)
    }
  }

  /** No fault of the simulation justifies a logged error. */
  logger(name: string, isAlive = () => true): Logger {
    const text = (message: string, fields?: LogFields) => `${name}: ${message} ${JSON.stringify(fields ?? {})}`
    const write = (message: string, fields?: LogFields) => isAlive() && this.trace?.(text(message, fields))
    const error = (message: string, fields?: LogFields) => isAlive() && this.fail('no errors', text(message, fields))
    const logger: Logger = { debug() {}, info: write, warn: write, error, child: () => logger }
    return logger
  }
}
