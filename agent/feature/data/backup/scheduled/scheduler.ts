import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { Backoff } from '../../../../../mesh/clock/backoff.ts'
import { missesEarlierMember } from '../../../../framework/election.ts'
import { linkedMembers, type Peers } from '../../../../framework/peer-rpc.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { Address } from '../destination/address.ts'
import type { Listing } from '../shared/snapshots.ts'
import { Inventories } from './inventories.ts'
import { fileCall, pruneCall, type SnapshotInventory, type SnapshotNews } from './peer-rpc.ts'
import {
  areInventoriesStale,
  dueMs,
  holdersOf,
  hourMs,
  isUploader,
  leftOver,
  missingSnapshots,
  type PlanInput,
  takeoverDelayMs,
  upTo,
  wanted,
} from './plan.ts'
import { listingOf, type SnapshotStatus, snapshotWarnings, statusOf } from './report.ts'
import {
  type CheckResult,
  type ConfirmedKeep,
  SnapshotRepository,
  type SnapshotRepositoryOptions,
} from './repository.ts'
import type { Schedule } from './settings.ts'
import {
  backupsExpire,
  snapshotCheckFailed,
  snapshotFailed,
  snapshotFetchFailed,
  snapshotUploadFailed,
} from './warnings.ts'

export interface SnapshotSchedulerOptions extends SnapshotRepositoryOptions {
  peers: Peers
  /** The destinations that this node may connect to now. */
  destinations(): readonly Address[]
  /** Called before each snapshot. Its result is called once the snapshot is on this node's disk. */
  recording?(): () => Promise<void>
  /** The schedule as this node last saw it, which may be stale. */
  schedule(): Schedule
  /** The number of snapshots to keep, by a linearizable read. Rejects without quorum. */
  readKeep(): Promise<number>
  /** A file that exists from a restore or recovery until a snapshot of the new state is taken. */
  dueFile: string
  /** Called when `status` has been updated. */
  reported?(): void
}

const weekMs = 7 * 24 * hourMs
const retryMs = 5 * 60_000

/** The warning for each step that can fail. */
const failures = {
  take: snapshotFailed,
  fetch: snapshotFetchFailed,
  check: snapshotCheckFailed,
}

/**
 * This node's part in taking and keeping the cluster's snapshots. It needs no leader and writes nothing to the cluster:
 * each node knows the others' inventories, and follows `plan.ts`.
 */
export class SnapshotScheduler {
  readonly stock: SnapshotRepository
  /** As of the last round. */
  status: { snapshots?: SnapshotStatus } = {}
  warnings: Warning[] = []
  readonly #options: SnapshotSchedulerOptions
  readonly #problems = new Map<keyof typeof failures, string>()
  /**
   * When this node first saw that a snapshot is due. Nodes count from then, so they take turns even after a long
   * outage.
   */
  #seenDue: { dueMs: number; atMs: number } | undefined
  /** Short at first, while links come up. */
  readonly #interval = new Backoff({ firstMs: 60_000, maxMs: hourMs, factor: 4 })
  /** The cluster's newest snapshot, as last seen. */
  #newestMs: number | undefined
  readonly #inventories: Inventories
  /** When the inventories were last requested or announced. */
  #knownMs: number | undefined
  #turn: Promise<unknown> = Promise.resolve()

  constructor(options: SnapshotSchedulerOptions) {
    this.#options = options
    this.stock = new SnapshotRepository(options)
    this.stock.setDestinations(this.#writable.filter(({ isShared }) => !isShared))
    this.#inventories = new Inventories(options.peers, (afresh) => this.stock.holdings(afresh))
  }

  /** Does what is due, and returns the delay until the next round. */
  async round(): Promise<number> {
    const isOwnTurn = async () => this.#untilOwnTurnMs(await this.#look()) <= 0
    await this.#noting('take', async () => {
      if (existsSync(this.#options.dueFile)) return this.#takeAfterRestore()
      if (!(await isOwnTurn())) return
      // A node that has just regained quorum has not yet seen the snapshots that others took, so it checks again.
      await this.#options.store.barrier()
      if (await isOwnTurn()) await this.take()
    })
    const situation = await this.tend()
    const untilMs = this.#untilOwnTurnMs(situation)
    const pauseMs = Math.min(this.#interval.nextMs(), this.warnings.length > 0 ? retryMs : hourMs)
    return Math.min(pauseMs, untilMs > 0 ? untilMs : (situation.schedule.everyMs ?? pauseMs))
  }

  /** Takes a snapshot now. Resolves to its name when the other nodes and all destinations have it or have failed. */
  async take({ isExtra = false, isAfterChange = false } = {}): Promise<string> {
    const { log, recording } = this.#options
    const record = recording?.()
    const name = await this.#inTurn(() => this.stock.take({ isExtra, isAfterChange }))
    await record?.()
    if (!isAfterChange) await rm(this.#options.dueFile, { force: true })
    this.#problems.delete('take')
    log.info('snapshot taken', { name })
    // The second pass shows each node where the others have stored it. A node that misses both asks later.
    for (let pass = 0; pass < 2; pass++) await Promise.allSettled([this.tend(), this.#inventories.announce()])
    return name
  }

  /** Handles another node's announcement, and returns this node's inventory afterwards. */
  async receiveNews(news: SnapshotNews, from: string): Promise<SnapshotInventory> {
    this.#inventories.received(news, from)
    this.#knownMs = this.#options.clock.nowMs()
    return this.#ownOf(await this.tend())
  }

  /** Fetches missing snapshots, prunes old ones, copies to the destinations, and runs the weekly trial restore. */
  tend(): Promise<PlanInput> {
    return this.#inTurn(async () => {
      const before = await this.#look()
      await this.#noting('fetch', () => this.#fetch(before))
      await this.#noteNewest(before)
      const confirmedKeep = this.#confirmingOnce()
      await this.stock.prune(confirmedKeep, (keep) => this.#leftOver(before, keep))
      await this.stock.copyOut(before.schedule.keep, confirmedKeep)
      const { own, checkedMs = 0 } = await this.stock.holdings()
      const isCheckDue = Math.abs(before.nowMs - checkedMs) >= weekMs || this.#problems.has('check')
      if (upTo(before.nowMs, own).length === 0) this.#problems.delete('check')
      else if (isCheckDue) await this.#noting('check', () => this.stock.check())
      return this.#report()
    })
  }

  /** Makes every linked node remove the snapshots that exceed `keep`. Returns their errors. Rejects without quorum. */
  async pruneEverywhere(): Promise<string[]> {
    const { peers } = this.#options
    await this.pruneAll()
    const problems: string[] = []
    for (const { key, name } of linkedMembers(peers).filter(({ key }) => key !== peers.links.self)) {
      await pruneCall.ask(peers.tunnels, key, {}).catch((error: Error) => {
        problems.push(`${name} did not prune its backups: ${error.message}`)
      })
    }
    this.#inventories.expire()
    await this.#inventories.announce()
    await this.#inTurn(() => this.#report())
    return problems
  }

  /** This node's part of `pruneEverywhere`. */
  pruneAll(): Promise<void> {
    return this.#inTurn(async () => {
      const keep = await this.#options.readKeep()
      this.#inventories.expire()
      await this.stock.pruneAll(keep, this.#leftOver(await this.#look(), keep))
      await this.#report()
    })
  }

  /** Runs the trial restore now. */
  check(): Promise<CheckResult[]> {
    return this.#inTurn(async () => {
      const checking = this.stock.check()
      await this.#noting('check', () => checking)
      if ((await this.stock.holdings()).own.length === 0) this.#problems.delete('check')
      await this.#report()
      return checking
    })
  }

  async list(): Promise<Listing> {
    await this.#look()
    const all = await this.#inventories.fromAll()
    const { snapshots, problems } = listingOf(all)
    const silent = this.#options.peers.members().filter(({ name }) => !all.some(({ node }) => node === name))
    return {
      snapshots,
      ...(silent.length > 0 && { silentNodes: silent.length }),
      problems: [
        ...problems,
        ...silent.map(({ name }) => `${name} did not list its backups: it is unreachable, or still starting`),
      ],
    }
  }

  /** Otherwise the newest snapshot would still be one of the state that the restore has replaced. */
  async #takeAfterRestore(): Promise<void> {
    const situation = await this.#look()
    const { own, destinations } = this.#ownOf(situation)
    const isUnused = situation.schedule.everyMs === undefined && own.length + destinations.length === 0
    if (isUnused) await rm(this.#options.dueFile, { force: true })
    else await this.take({ isExtra: true })
  }

  /** A node that no longer fetches snapshots still gives up one of its old ones for each new one. */
  async #noteNewest(situation: PlanInput): Promise<void> {
    const newestMs = wanted(situation)[0]?.takenMs ?? 0
    const isNew = newestMs > (this.#newestMs ?? newestMs)
    this.#newestMs = Math.max(newestMs, this.#newestMs ?? 0)
    if (isNew && leftOver(situation, this.#ownOf(situation)).length > 0) await this.stock.addedElsewhere()
  }

  #leftOver(situation: PlanInput, keep: number): string[] {
    return leftOver({ ...situation, schedule: { ...situation.schedule, keep } }, this.#ownOf(situation))
  }

  /** Reads the schedule only if there is something to remove, and only once. */
  #confirmingOnce(): ConfirmedKeep {
    const { readKeep, log } = this.#options
    let keep: ReturnType<ConfirmedKeep> | undefined
    return () => {
      keep ??= readKeep().catch(
        (error: Error) =>
          void log.info('no snapshot is removed until a quorum confirms the schedule', { error: error.message }),
      )
      return keep
    }
  }

  get #writable(): Address[] {
    return this.#options.destinations().filter(({ isReadOnly }) => !isReadOnly)
  }

  /** Also decides which destinations this node copies to. */
  async #look(): Promise<PlanInput> {
    const situation = await this.#known()
    const own = this.#writable.filter(
      ({ isShared, text }) => !isShared || isUploader(situation, this.#ownOf(situation), text),
    )
    return this.stock.setDestinations(own) ? this.#known() : situation
  }

  async #known(): Promise<PlanInput> {
    const cached = this.#situationOf(await this.#inventories.current())
    this.#knownMs ??= cached.nowMs
    if (!areInventoriesStale(cached, this.#ownOf(cached), this.#knownMs)) return cached
    this.#knownMs = cached.nowMs
    this.#inventories.expire()
    return this.#situationOf(await this.#inventories.current())
  }

  #situationOf(all: SnapshotInventory[]): PlanInput {
    const { peers, clock } = this.#options
    const foundedMs = Math.min(...peers.members().map(({ joinedMs }) => joinedMs))
    return {
      all,
      schedule: this.#options.schedule(),
      lacksElder: missesEarlierMember(peers),
      // A cluster that was created with a clock in the future must not wait for that date.
      foundedMs: foundedMs > clock.nowMs() + hourMs ? 0 : foundedMs,
      nowMs: clock.nowMs(),
    }
  }

  /** Since this node first saw that a snapshot is due; negative before it is. */
  #overdueMs(situation: PlanInput): number {
    const due = dueMs(situation)
    if (due > situation.nowMs) this.#seenDue = undefined
    else if (this.#seenDue?.dueMs !== due) this.#seenDue = { dueMs: due, atMs: situation.nowMs }
    return situation.nowMs - (this.#seenDue?.atMs ?? due)
  }

  #untilOwnTurnMs(situation: PlanInput): number {
    const overdueMs = this.#overdueMs(situation)
    return (overdueMs < 0 ? 0 : takeoverDelayMs(situation, this.#ownOf(situation))) - overdueMs
  }

  /**
   * Fetches each missing snapshot from the first node with an intact copy. One failure does not stop the other fetches.
   */
  async #fetch(situation: PlanInput): Promise<void> {
    const { tunnels, members } = this.#options.peers
    const missing = new Map<string, string>()
    for (const { name } of missingSnapshots(situation, this.#ownOf(situation))) {
      if (!(await this.stock.holdings()).hasRoom) break
      const holders = holdersOf(situation.all, name)
      for (const holder of members().filter((member) => holders.includes(member.name))) {
        try {
          await this.stock.receive(name, fileCall.askBytes(tunnels, holder.key, { name }))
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

  async #report(): Promise<PlanInput> {
    const situation = await this.#look()
    const unreached = this.#ownOf(situation).destinations.filter(({ problem }) => problem !== undefined)
    this.warnings = [
      ...snapshotWarnings(situation, this.#overdueMs(situation)),
      ...[...this.#problems].map(([what, why]) => failures[what](why)),
      ...unreached.map(({ address, problem }) => snapshotUploadFailed(address, problem!)),
      ...[...this.stock.expiring].map(([address, rule]) => backupsExpire(address, rule)),
    ]
    this.status = { snapshots: statusOf(situation) }
    this.#options.reported?.()
    return situation
  }

  #ownOf({ all }: PlanInput): SnapshotInventory {
    const own = all.find(({ node }) => node === this.#options.assignment.nodeName)
    if (own === undefined) throw new Error('this node is not a member of the cluster')
    return own
  }

  async #noting(what: keyof typeof failures, work: () => Promise<unknown>): Promise<void> {
    try {
      await work()
      this.#problems.delete(what)
    } catch (error) {
      this.#problems.set(what, (error as Error).message)
      this.#options.log.warn(failures[what].kind.summary, { error: (error as Error).message })
    }
  }

  /** Serializes work that changes files. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work)
    // The caller gets the error from `done`. The next work runs in any case.
    this.#turn = done.catch(() => {})
    return done
  }
}
