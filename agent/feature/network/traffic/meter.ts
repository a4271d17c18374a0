import type { Clock } from '../../../../mesh/clock/clock.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import type { Links } from '../../../../mesh/link/links.ts'
import { anyRole } from '../../../../mesh/link/links.ts'
import type { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import type { Nftables } from '../../../network/nftables/nftables.ts'
import { attribute } from './attribute.ts'
import { counterScript, type HostFacts, parseCounters } from './counter-rules.ts'
import { dateOf, type Ledger, recorded } from './ledger.ts'
import { addUsage, emptyUsage } from './usage.ts'

export interface MeterSources {
  nftables: Pick<Nftables, 'run' | 'list'>
  instance: string
  facts(): Promise<HostFacts>
  links: Pick<Links, 'status'>
  attribution: TrafficAttribution
  clock: Clock
}

/** A reading just after midnight covers the day before. */
const midnightSlackMs = 5000

/** Keeps the kernel's counting rules current, and adds readings of the counters to the ledger. */
export class TrafficMeter {
  ledger: Ledger
  /** Since this process started. */
  readonly totals = emptyUsage()
  /** Why the last reading or change of the rules failed. */
  error: string | undefined
  readonly #sources: MeterSources
  readonly #turn = new Semaphore(1)
  #installed: HostFacts | undefined
  #readAtMs = Number.NEGATIVE_INFINITY

  constructor(sources: MeterSources, ledger: Ledger) {
    this.#sources = sources
    this.ledger = ledger
  }

  /** Reads the counters, unless a reading was started within `maxAgeMs`. Creates missing tables. */
  async read(maxAgeMs = 0): Promise<void> {
    const { nftables, instance, attribution, links, clock } = this.#sources
    if (clock.monotonicMs() - this.#readAtMs < maxAgeMs) return
    this.#readAtMs = clock.monotonicMs()
    const transfer = attribution.transferPurpose
    await this.#inTurn(async () => {
      const counters = parseCounters(await nftables.list('list counters'), instance)
      const local = new Set(links.status(anyRole).flatMap(({ peer, isLocal }) => (isLocal ? peer : [])))
      const carried = attribution.takeCarried().filter(({ peer }) => !local.has(peer))
      const usage = attribute(this.ledger.counters, counters, carried, transfer)
      addUsage(this.totals, usage)
      this.ledger = { counters, days: recorded(this.ledger.days, dateOf(clock.nowMs() - midnightSlackMs), usage) }
      // After a reboot, or when another program has flushed the ruleset.
      if (Object.keys(counters).length === 0) this.#installed = undefined
      if (this.#installed === undefined) await this.#install()
    })
  }

  /** Another program has changed the tables. The next reading writes the rules again. */
  invalidateRules(): void {
    this.#installed = undefined
  }

  /** Changes the rules if the agent's ports or the server's networks have changed. */
  updateRules(): Promise<void> {
    return this.#inTurn(() => this.#install())
  }

  async #install(): Promise<void> {
    const { nftables, instance } = this.#sources
    const facts = await this.#sources.facts()
    if (Bun.deepEquals(facts, this.#installed)) return
    await nftables.run(counterScript('ip', instance, facts))
    // A kernel without IPv6 refuses the table, and has no IPv6 traffic to count.
    if (facts.localNetworks.some((cidr) => cidr.includes(':')))
      await nftables.run(counterScript('ip6', instance, facts))
    this.#installed = facts
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    return this.#turn.run(async () => {
      try {
        await work()
        this.error = undefined
      } catch (error) {
        this.error = (error as Error).message
        throw error
      }
    })
  }
}
