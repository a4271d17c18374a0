/** A bound volume on three servers. Main and a branch on each server decide at once, from outdated copies and with wrong verdicts. */

import { type ReplicatedVolume, siteOwnerOf, type VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { Random } from '../../../../../../test/random/random.ts'
import { fencedAfterMs, freezeAfterMs } from '../../../../../control/object/failover-timing.ts'
import { type Fence, fencePrefix } from '../../../../../control/object/fencing.ts'
import { isSameLog, proposalFor, withRecord } from '../../../../../control/volume-state/ownership.ts'
import { promote } from '../../decision/promote.ts'
import { withDiskEpoch } from '../../holder/decisions.ts'
import { nextStep, reclaimed } from '../../site/transfer.ts'
import { SiteStores } from './site-stores.ts'
import { type Task, Violation } from './world.ts'

/** The product's decisions, so that a test can break any of them. */
export const siteDecisions = { proposalFor, nextStep, reclaimed, withDiskEpoch, fencedAfterMs, readsWithQuorum: true }
export type SiteDecisions = typeof siteDecisions

const servers = ['a', 'b', 'c']
const [faultyRounds, healedRounds, roundMs] = [400, 80, 2000]

export class SiteSimulation {
  readonly events = new Set<string>()
  readonly #stores = new SiteStores()
  readonly #random: Random
  /** `a>log` loses a's requests, and `log>a` the responses. */
  readonly #cuts = new Set<string>()
  /** Until when each server's guard lets its pod write, and the highest epoch in which it has. */
  readonly #writers = new Map<string, { untilMs: number; epoch: number }>()
  #nowMs = 0
  #isBound = true
  #isHealed = false
  #lostEpoch = 0

  constructor(
    seed: number,
    private readonly decide: SiteDecisions = siteDecisions,
  ) {
    this.#random = new Random(seed)
  }

  /** Throws Violation. */
  run(): this {
    const random = this.#random
    const force = random.pick([undefined, undefined, 'restore', 'fork', 'lost'] as const)
    const loops = servers.flatMap((name) =>
      [this.#control, this.#keep, this.#guard, this.#fence].map((loop) => loop.bind(this, name)),
    )
    const parts = [...loops, () => this.#control('office')].map((loop) => ({ loop, task: loop(), speed: 1 }))
    for (let round = 0; round < faultyRounds + healedRounds; round++, this.#nowMs += roundMs) {
      this.#isHealed = round >= faultyRounds
      if (random.chance(force === 'lost' ? 0.1 : 0.005)) for (const name of servers) this.#cuts.add(`${name}>main`)
      if (this.#isHealed || random.chance(0.03)) this.#cuts.clear()
      else if (random.chance(0.15))
        this.#cuts.add(random.sample([random.pick([...servers, 'office']), random.pick(['main', 'log'])], 2).join('>'))
      if (this.#isHealed || random.chance(this.#isBound ? 0.02 : 0.1)) this.#isBound = this.#isHealed || !this.#isBound
      if (force && !this.#isHealed && random.chance(0.01)) this.#force(force)
      for (const part of parts) {
        if (random.chance(0.03)) part.speed = random.pick([0.05, 0.5, 1, 1])
        if ((this.#isHealed || random.chance(part.speed)) && part.task.next().done) part.task = part.loop()
      }
      const writing = [...this.#writers].filter(([, { untilMs }]) => untilMs > this.#nowMs)
      if (writing.length > 1 && !this.#stores.isForced)
        throw new Violation('two writers', writing.map(([name]) => name).join())
    }
    const { volume, record } = this.#stores
    if (!record || siteOwnerOf(volume)?.version !== record.version)
      throw new Violation('no convergence', 'main differs from the log')
    if ([...this.#writers.values()].some(({ epoch }) => epoch > volume.status.epoch))
      throw new Violation('overturned', 'a server has a later epoch')
    return this
  }

  #force(kind: 'restore' | 'fork' | 'lost'): void {
    const stores = this.#stores
    stores.isForced = true
    this.events.add(kind)
    if (kind === 'restore') stores.append(this.#random.pick(stores.main))
    if (kind === 'fork') stores.fork(this.#random.pick(stores.history))
    if (kind !== 'lost') return
    this.#lostEpoch = stores.record?.value.status.epoch ?? 0
    stores.giveUp()
  }

  #stale<T>(states: T[]): T {
    return states[
      Math.max(0, states.length - 1 - (this.#isHealed || this.#random.chance(0.7) ? 0 : this.#random.below(5)))
    ]!
  }

  #sends(name: string, store: 'main' | 'log'): boolean {
    return !this.#cuts.has([name, store].join('>'))
  }

  #reads(name: string, store: 'main' | 'log'): boolean {
    return this.#sends(name, store) && !this.#cuts.has([store, name].join('>'))
  }

  /** Like `update` of `withSiteVolumes`. */
  *#write(name: string, seen: ReplicatedVolume, status: VolumeState): Task {
    const stores = this.#stores
    const { log, record, records } = stores
    const owner = siteOwnerOf(seen)
    if (owner && !(isSameLog(owner, log) && this.#reads(name, 'log'))) return
    const changes = owner && this.decide.proposalFor({ ...seen, status }, record, records.list<Fence>(fencePrefix))
    yield
    if (typeof changes === 'string' || !this.#sends(name, owner ? 'log' : 'main')) return
    if (!(changes ? stores.commit(log, changes) : stores.update({ ...seen, status }))) return
    stores.decided(seen.status, status)
    if (status.promotion?.from !== seen.status.primary) return
    this.events.add(name === 'office' ? 'failover on main' : 'failover on a branch')
    if (status.epoch <= this.#lostEpoch) throw new Violation('overturned', 'the lost site has used that epoch')
  }

  *#control(name: string): Task {
    if (this.#isHealed) return
    const stores = this.#stores
    const seen = withRecord(
      this.#stale(stores.main),
      stores.log,
      name === 'office' ? undefined : this.#stale(stores.history),
    )
    const { status } = seen
    const newest = { epoch: status.epoch, sequence: 1, takenAtMs: 0 }
    const node = this.#random.pick(status.copies)
    const result = promote(status, 'copied', { volume: 'v', node, role: 'copy', epoch: 1, capacityBytes: 1, newest })
    // Only the log knows of fencing, so main promotes only by force.
    if ('state' in result && (siteOwnerOf(seen) || stores.isForced) && this.#random.chance(0.5))
      yield* this.#write(name, seen, result.state)
    else if (this.#random.chance(0.1)) yield* this.#write(name, seen, { ...status, capacityBytes: this.#nowMs })
  }

  *#keep(name: string): Task {
    const stores = this.#stores
    const { log } = stores
    const volume = this.#stale(stores.main)
    if (!this.#reads(name, 'log')) return
    const record = this.decide.readsWithQuorum ? stores.record : this.#stale(stores.history)
    const placing = { boundSite: this.#isBound ? log.site : undefined, primarySite: log.site }
    const step =
      (siteOwnerOf(volume) ?? log).generation < log.generation
        ? { main: this.decide.reclaimed(volume) }
        : this.decide.nextStep(volume, log, record, placing)
    yield
    if (step && 'log' in step && this.#sends(name, 'log')) stores.commit(log, [step.log])
    if (step && 'main' in step && this.#sends(name, 'main') && stores.update(step.main) && !siteOwnerOf(step.main))
      this.events.add('returned')
  }

  /** The server deletes its fence, and then lets its pod write if it is still the primary. */
  *#guard(name: string): Task {
    const stores = this.#stores
    if (!this.#reads(name, 'log')) return
    const fence = stores.records.get(fencePrefix + name)
    if (fence) stores.commit(stores.log, [{ ...fence, value: null }])
    const volume = withRecord(stores.volume, stores.log, stores.record)
    const { epoch = 0 } = this.#writers.get(name) ?? {}
    const corrected = this.decide.withDiskEpoch(volume.status, name, { epoch, primaryEpoch: epoch })
    if (corrected) yield* this.#write(name, volume, corrected)
    else if (volume.status.primary === name)
      this.#writers.set(name, { untilMs: this.#nowMs + freezeAfterMs, epoch: Math.max(epoch, volume.status.epoch) })
  }

  /** The others suspect the server all the time. */
  *#fence(name: string): Task {
    const stores = this.#stores
    const [{ log }, key] = [stores, fencePrefix + name]
    if (!stores.commit(log, [{ key, version: 0, value: { isComplete: false } }])) return
    const fence = stores.records.get(key)!
    const endMs = this.#nowMs + this.decide.fencedAfterMs
    while (this.#nowMs < endMs && stores.records.get(key) === fence) yield
    stores.commit(log, [{ ...fence, value: { isComplete: true } }])
  }
}

/** Returns in how many runs each event happened. Throws at the first violation. */
export function simulateSite(
  seeds: number,
  broken: Partial<SiteDecisions> = {},
  firstSeed = 1,
): Record<string, number> {
  const totals: Record<string, number> = {}
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    try {
      for (const event of new SiteSimulation(seed, { ...siteDecisions, ...broken }).run().events)
        totals[event] = (totals[event] ?? 0) + 1
    } catch (cause) {
      throw new Error(`seed ${seed}: ${cause}`, { cause })
    }
  }
  return totals
}
