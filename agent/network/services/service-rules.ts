import { setAlignedInterval } from '../../../mesh/clock/aligned-interval.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Family } from '../address/address.ts'
import type { Frontend, NodeFacts } from '../address/frontend.ts'
import type { PackedNft } from '../nftables/nft-program.ts'
import { Nftables } from '../nftables/nftables.ts'
import { scriptFor } from '../nftables/table-family.ts'
import { FamilyTables } from './family-tables.ts'
import type { CleartextSenders, RoutedTraffic } from './guard.ts'
import { tableName } from './layout.ts'
import { timedSync } from './metrics.ts'
import { listenerTestScript, removalScript } from './script.ts'

export interface ServiceRulesOptions {
  /** Of the primary family. */
  facts: NodeFacts
  instance: string
  /** Absent: the host's nft is used. */
  nft?: PackedNft
  /** Told when others changed any rules of this host, with those of `otherTables` among them. */
  othersChanged?: (tables: readonly string[]) => void
  /** Further tables of ours by the same nftables. */
  otherTables?: readonly string[]
  log: Logger
}

export interface ServiceRulesCounters {
  /** Transactions. */
  changes: number
  /** Transactions that made the whole table. */
  rebuilds: number
  failures: number
  /** UDP flows to endpoints that are gone. */
  flowsForgotten: number
}

/** The interval for checking whether another program changed the table: half of the 2 s in which it must be restored. */
const driftCheckMs = 1000
const retryMs = 1000

/** After a boot, outside clients retransmit before the rules exist. Their flows would never be translated, or reset. */
const mayHaveStaleFlows = ({ protocol, address, scope }: Frontend): boolean =>
  protocol === 'udp' || (protocol === 'tcp' && address !== undefined && scope !== 'cluster')

const changeKey = ({ address, family, protocol, port }: Frontend): string => `${address ?? family} ${protocol} ${port}`

/**
 * The kernel's service rules, kept at what `set` was given last: changes are applied one transaction after the other,
 * those that come meanwhile together in the next; a table changed by others is made anew.
 */
export class ServiceRules {
  readonly counters: ServiceRulesCounters = { changes: 0, rebuilds: 0, failures: 0, flowsForgotten: 0 }
  readonly #options: ServiceRulesOptions
  readonly nftables: Nftables
  readonly #tables: FamilyTables
  readonly #changed = new Map<string, Frontend>()
  readonly #waiting: (() => void)[] = []
  #needsRebuild = true
  #isRunning = false
  /** By the monotonic clock: the oldest change that is not in force. */
  waitingSinceMs: number | undefined
  #isStopped = false
  readonly #stopDriftChecks: () => void
  #retryTimer: ReturnType<typeof setTimeout> | undefined
  #reportedConflicts = ''

  private constructor(options: ServiceRulesOptions, nftables: Nftables) {
    this.#options = options
    this.nftables = nftables
    this.#tables = new FamilyTables(options.instance)
    this.addFamily(options.facts)
    this.#stopDriftChecks = setAlignedInterval(() => void this.#checkDrift(), driftCheckMs)
  }

  /** Nothing is written before the first `apply`: until then the rules of an earlier run stay in force. */
  static async open(options: ServiceRulesOptions): Promise<ServiceRules> {
    const { instance, nft, otherTables = [], log } = options
    const tables = [tableName(instance), ...otherTables]
    return new ServiceRules(options, await Nftables.open({ tables, nft }, log))
  }

  /** Whether this kernel can tell who listens at an address, as frontends with `unlessListening` need. */
  async canSeeListeners(): Promise<boolean> {
    try {
      await this.nftables.run(scriptFor(this.#options.facts.family, listenerTestScript(this.#options.instance)))
      return true
    } catch {
      return false
    }
  }

  /** The next `apply` creates the family's table. */
  addFamily(facts: NodeFacts): void {
    this.#tables.addFamily(facts)
  }

  /** Replaces an owner's frontends; takes effect with the next `apply`. */
  set(owner: string, frontends: Frontend[]): void {
    for (const frontend of this.#tables.set(owner, frontends))
      if (mayHaveStaleFlows(frontend)) this.#changed.set(changeKey(frontend), frontend)
  }

  /** Replaces those who may send to pods in the clear; takes effect with the next `apply`. */
  setSenders(senders: CleartextSenders): void {
    this.#tables.setSenders(senders)
  }

  /** Takes effect with the next `apply`. Returns whether anything has changed. */
  setRefusesTransit(family: Family, refusesTransit: boolean): boolean {
    return this.#tables.setRefusesTransit(family, refusesTransit)
  }

  /** Applied at once. */
  setRouted(routed: RoutedTraffic): void {
    if (this.#tables.setRouted(routed)) void this.apply()
  }

  /** Brings the kernel up to date, again and again until it is. Resolves once what was set before is in force. */
  apply(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isStopped) return resolve()
      this.#waiting.push(resolve)
      this.waitingSinceMs ??= performance.now()
      if (!this.#isRunning) void this.#run()
    })
  }

  /** Ends; the rules stay. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#stopDriftChecks()
    clearTimeout(this.#retryTimer)
    for (const resolve of this.#waiting.splice(0)) resolve()
    await this.nftables.close()
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    while (this.#waiting.length > 0 && !this.#isStopped) {
      const waiting = this.#waiting.splice(0)
      if (await timedSync(() => this.#applyOnce())) {
        for (const resolve of waiting) resolve()
        this.waitingSinceMs = this.#waiting.length > 0 ? performance.now() : undefined
        continue
      }
      this.#waiting.unshift(...waiting)
      await new Promise<void>((resolve) => {
        this.#retryTimer = setTimeout(resolve, retryMs)
      })
    }
    this.#isRunning = false
  }

  async #applyOnce(): Promise<boolean> {
    const { log } = this.#options
    const isRebuild = this.#needsRebuild
    this.#needsRebuild = false
    const changed = [...this.#changed.values()]
    this.#changed.clear()
    try {
      const script = this.#tables.takeScript(isRebuild)
      if (script) await this.nftables.run(script)
      if (isRebuild) this.counters.rebuilds++
      this.counters.changes++
      this.#reportConflicts()
    } catch (error) {
      if (this.#isStopped) return false
      // Whatever the reason, the table may no longer be what it was taken for.
      this.#needsRebuild = true
      this.counters.failures++
      for (const frontend of changed) this.#changed.set(changeKey(frontend), frontend)
      log.error('service rules could not be applied; trying again', { error: (error as Error).message })
      return false
    }
    await this.#forgetFlows(changed)
    return true
  }

  async #forgetFlows(changed: Frontend[]): Promise<void> {
    if (changed.length === 0) return
    try {
      this.counters.flowsForgotten += await this.nftables.forgetStaleFlows(changed)
    } catch (error) {
      if (!this.#isStopped)
        this.#options.log.warn('stale flows could not be removed', { error: (error as Error).message })
    }
  }

  async #checkDrift(): Promise<void> {
    if (this.#isRunning || this.counters.rebuilds === 0) return
    try {
      const { tables, any } = await this.nftables.changes()
      if (this.#isStopped) return
      if (any) this.#options.othersChanged?.(tables)
      if (!tables.includes(tableName(this.#options.instance))) return
      this.#options.log.warn(`table ${tableName(this.#options.instance)} was changed by another program; recreating it`)
      this.#needsRebuild = true
      await this.apply()
    } catch (error) {
      if (!this.#isStopped)
        this.#options.log.warn('service rules cannot be checked', { error: (error as Error).message })
    }
  }

  #reportConflicts(): void {
    const conflicts = this.#tables
      .conflicts()
      .map(({ owner, frontend, holder }) => `${owner}: ${frontend} belongs to ${holder}`)
    const text = conflicts.slice(0, 10).join('; ')
    if (text !== '' && text !== this.#reportedConflicts)
      this.#options.log.warn('port conflict; only one claimant is served', { conflicts: text })
    this.#reportedConflicts = text
  }
}

/** Leaves nothing of an instance's rules. `more` may take away others by the same nftables. */
export async function removeServiceRules(
  options: Omit<ServiceRulesOptions, 'facts'>,
  more?: (nftables: Nftables) => Promise<void>,
): Promise<void> {
  const { instance, nft, log } = options
  const nftables = await Nftables.open({ tables: [], nft }, log)
  try {
    await nftables.removeTables(removalScript(instance))
    await more?.(nftables)
  } finally {
    await nftables.close()
  }
}
