import { linkedMembers, type Peers } from '../../rounds/questions.ts'
import { fileQuestion, type Holdings, holdingsQuestion, newsQuestion } from './holdings.ts'
import { deferenceMs, dueMs, holdersOf, hourMs, lacking, leftOver, type Situation, upTo } from './plan.ts'
import { type Listing, listingOf, remarksOn, type SnapshotStatus, statusOf } from './report.ts'
import { parseSchedule, type Schedule, scheduleObject } from './schedule.ts'
import { type Checked, Stock, type StockOptions } from './stock.ts'

export interface KeeperOptions extends StockOptions {
  peers: Peers
  /** The data of the schedule's ConfigMap. */
  schedule(): Record<string, string> | undefined
}

const weekMs = 7 * 24 * hourMs
const retryMs = 5 * 60_000

/** What can fail, as the begin of the remark that says so. */
const failures = {
  schedule: `the ConfigMap ${scheduleObject.namespace}/${scheduleObject.name} makes no sense, so snapshots are taken daily and none is removed`,
  take: 'this node cannot take a snapshot',
  fetch: 'this node cannot fetch a snapshot',
  check: 'a trial restore has failed on this node',
}

/**
 * One node's share in keeping the cluster's snapshots. Nobody leads and nothing is written to the cluster: each node asks the others what
 * they have, and does what `plan.ts` says.
 */
export class Keeper {
  readonly stock: Stock
  /** As of the last round. */
  status: { snapshots?: SnapshotStatus; remarks?: string[] } = {}
  readonly #options: KeeperOptions
  readonly #problems = new Map<keyof typeof failures, string>()
  /** When this node first saw that a snapshot is due: after a power cut all find it long overdue, and still take turns. */
  #seenDue: { dueMs: number; atMs: number } | undefined
  /** Short at first, while links come up. */
  #restMs = 15_000
  #turn: Promise<unknown> = Promise.resolve()

  constructor(options: KeeperOptions) {
    this.#options = options
    this.stock = new Stock(options)
  }

  /** Does what is due; gives the pause until the next round. */
  async round(): Promise<number> {
    const isOwnTurn = async () => this.#untilOwnTurnMs(await this.#look()) <= 0
    await this.#noting('take', async () => {
      if (!(await isOwnTurn())) return
      // Who has just got its majority back has not seen what the others took meanwhile.
      await this.#options.store.barrier()
      if (await isOwnTurn()) await this.take()
    })
    const situation = await this.tend()
    const untilMs = this.#untilOwnTurnMs(situation)
    this.#restMs = Math.min(4 * this.#restMs, hourMs)
    const pauseMs = Math.min(this.#restMs, this.status.remarks?.length ? retryMs : hourMs)
    return Math.min(pauseMs, untilMs > 0 ? untilMs : (situation.schedule.everyMs ?? pauseMs))
  }

  /** Takes one now. Resolves with its name when the other nodes and all destinations have it, or have failed. */
  async take(): Promise<string> {
    const { peers, log } = this.#options
    const name = await this.#inTurn(() => this.stock.take())
    this.#problems.delete('take')
    log.info('a snapshot is taken', { name })
    const others = linkedMembers(peers).filter(({ key }) => key !== peers.links.self)
    // Who misses the news finds out in its next round.
    const spread = () =>
      Promise.allSettled([this.tend(), ...others.map(({ key }) => newsQuestion.ask(peers.tunnels, key, {}))])
    await spread()
    // Now each sees where the others have put it.
    await spread()
    return name
  }

  /** Fetches what this node lacks, removes what is too much, fills its destinations, and tries a restore once a week. */
  tend(): Promise<Situation> {
    return this.#inTurn(async () => {
      const before = await this.#look()
      await this.#noting('fetch', () => this.#fetch(before))
      await this.stock.prune(before.schedule.keep, leftOver(before, this.#ownOf(before)))
      await this.stock.copyOut(before.schedule.keep)
      const { own, checkedMs = 0 } = await this.stock.holdings()
      const isCheckDue = Math.abs(before.nowMs - checkedMs) >= weekMs || this.#problems.has('check')
      if (upTo(before.nowMs, own).length === 0) this.#problems.delete('check')
      else if (isCheckDue) await this.#noting('check', () => this.stock.check())
      return this.#report()
    })
  }

  /** The weekly trial, now. */
  check(): Promise<Checked[]> {
    return this.#inTurn(async () => {
      const checking = this.stock.check()
      await this.#noting('check', () => checking)
      if ((await this.stock.holdings()).own.length === 0) this.#problems.delete('check')
      await this.#report()
      return checking
    })
  }

  async list(): Promise<Listing> {
    const { all } = await this.#look(true)
    const { snapshots, problems } = listingOf(all)
    const silent = this.#options.peers.members().filter(({ name }) => !all.some(({ node }) => node === name))
    return {
      snapshots,
      problems: [
        ...problems,
        ...silent.map(({ name }) => `${name} does not tell what it has: it is away, or runs an earlier release`),
      ],
    }
  }

  async #look(afresh = false): Promise<Situation> {
    const { peers, clock } = this.#options
    const ask = (key: string) =>
      key === peers.links.self
        ? this.stock.holdings(afresh)
        : // One that does not answer keeps none: the next takes its place.
          holdingsQuestion.ask(peers.tunnels, key, { afresh }).catch(() => [])
    const linked = linkedMembers(peers)
    const rank = linked.findIndex(({ key }) => key === peers.links.self)
    const elders = peers.members().filter(({ number }) => number < (linked[rank]?.number ?? 0))
    const all = (await Promise.all(linked.map(({ key }) => ask(key)))).flat()
    const foundedMs = Math.min(...peers.members().map(({ joinedMs }) => joinedMs))
    return {
      all,
      schedule: this.#schedule(),
      lacksElder: elders.length > rank,
      // One that was founded by a clock that was ahead does not wait for that day.
      foundedMs: foundedMs > clock.nowMs() + hourMs ? 0 : foundedMs,
      nowMs: clock.nowMs(),
    }
  }

  #schedule(): Schedule {
    this.#problems.delete('schedule')
    try {
      return parseSchedule(this.#options.schedule())
    } catch (error) {
      this.#problems.set('schedule', (error as Error).message)
      return { ...parseSchedule(), keep: Number.POSITIVE_INFINITY }
    }
  }

  /** Since this node first saw that a snapshot is due; negative before it is. */
  #overdueMs(situation: Situation): number {
    const due = dueMs(situation)
    if (due > situation.nowMs) this.#seenDue = undefined
    else if (this.#seenDue?.dueMs !== due) this.#seenDue = { dueMs: due, atMs: situation.nowMs }
    return situation.nowMs - (this.#seenDue?.atMs ?? due)
  }

  #untilOwnTurnMs(situation: Situation): number {
    const overdueMs = this.#overdueMs(situation)
    return (overdueMs < 0 ? 0 : deferenceMs(situation, this.#ownOf(situation))) - overdueMs
  }

  /** Each from the first holder whose copy is whole. One that nobody gives does not keep the others from coming. */
  async #fetch(situation: Situation): Promise<void> {
    const { tunnels, members } = this.#options.peers
    const missing = new Map<string, string>()
    for (const { name } of lacking(situation, this.#ownOf(situation))) {
      if (!(await this.stock.holdings()).hasRoom) break
      const holders = holdersOf(situation.all, name)
      for (const holder of members().filter((member) => holders.includes(member.name))) {
        try {
          await this.stock.receive(name, fileQuestion.askBytes(tunnels, holder.key, { name }))
          missing.delete(name)
          break
        } catch (error) {
          missing.set(name, `from ${holder.name}: ${(error as Error).message}`)
        }
      }
    }
    const [first] = missing.values()
    if (first !== undefined) throw new Error(first)
  }

  async #report(): Promise<Situation> {
    const situation = await this.#look()
    const unreached = this.#ownOf(situation).destinations.filter(({ problem }) => problem !== undefined)
    const remarks = [
      ...remarksOn(situation, this.#overdueMs(situation)),
      ...[...this.#problems].map(([what, why]) => `${failures[what]}: ${why}`),
      ...unreached.map(({ address, problem }) => `this node's snapshots do not get to ${address}: ${problem}`),
    ]
    this.status = { snapshots: statusOf(situation), remarks }
    return situation
  }

  #ownOf({ all }: Situation): Holdings {
    const own = all.find(({ node }) => node === this.#options.place.nodeName)
    if (own === undefined) throw new Error('this node is no member of the cluster')
    return own
  }

  async #noting(what: keyof typeof failures, work: () => Promise<unknown>): Promise<void> {
    try {
      await work()
      this.#problems.delete(what)
    } catch (error) {
      this.#problems.set(what, (error as Error).message)
      this.#options.log.warn(failures[what], { error: (error as Error).message })
    }
  }

  /** What changes files is done one after the other. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work)
    this.#turn = done.catch(() => {})
    return done
  }
}
