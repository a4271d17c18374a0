import { setAlignedInterval } from '../clock/aligned-interval.ts'
import { claimCheckMs } from '../clock/mesh-timing.ts'
import type { Arbiter } from '../pair/arbiter.ts'
import { votersOf } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import { emptyLog, ownLog } from './first-state.ts'
import { compareHistories, type ForkCause, type History, nextFork } from './history.ts'
import { LogFile, type Stored } from './log-file.ts'
import { type Body, type Envelope, nameOf, randomSuffix } from './message.ts'
import type { SiteLogOptions, SiteLogStatus } from './options.ts'
import type { RecordChange, Records } from './records.ts'
import { Replica } from './replica.ts'
import { VoteController } from './vote-controller.ts'

const reopenMs = 5000
/** For handing over the vote during a graceful stop. */
const [leaveMs, leaveStepMs] = [3000, 50]

/** One node's part in its site's log. */
export class SiteLog {
  readonly #options: SiteLogOptions
  readonly #stopChecks = setAlignedInterval(() => this.#check(), claimCheckMs)
  #open: { file: LogFile; replica: Replica; votes: VoteController }
  #reopening: Promise<void> | undefined
  #failure: { message: string; atMs: number } | undefined
  /** The latest history that this node has heard of. */
  #latest: History
  readonly #heardMs = new Map<string, number>()
  readonly #openedMs: number
  #isLeaving = false
  #isStopped = false

  private constructor(options: SiteLogOptions, file: LogFile) {
    this.#options = options
    this.#openedMs = options.clock.monotonicMs()
    this.#open = this.#start(file)
    this.#latest = { generation: file.stored.generation, fork: file.stored.fork }
    options.transport.listen((envelope) => this.#receive(envelope))
  }

  static async open(options: SiteLogOptions): Promise<SiteLog> {
    return new SiteLog(options, await openFile(options))
  }

  get id(): NodeId {
    return this.#stored.id
  }

  /** This node's copy, which may be outdated unless a barrier precedes the read. */
  get records(): Pick<Records, 'get' | 'list'> {
    return this.#open.replica.records
  }

  get status(): SiteLogStatus {
    const { site, generation, fork, base } = this.#stored
    const { leader, configuration } = this.#open.replica.raft.summary
    return {
      site,
      generation,
      fork,
      hasLog: base.index > 0,
      leader: leader === null || this.#failure || this.#reopening ? undefined : nameOf(leader),
      voters: votersOf(configuration).map(nameOf),
      arbiter: configuration.pairing?.arbiter,
      error: this.#failure?.message,
    }
  }

  /** Of the pairing, or else of the next one. */
  get arbiter(): Arbiter | undefined {
    return this.#options.arbiter(this.status.arbiter)
  }

  /** The IDs of all servers, if each of them responds and has no log. */
  get membersWithoutLog(): NodeId[] | undefined {
    const others = this.#others.map((node) => this.#open.votes.present(node))
    if (this.status.hasLog || others.some((other) => other?.hasLog !== false)) return undefined
    return [this.id, ...others.map((other) => other!.from)]
  }

  /** Whether all other servers respond and have no log, so that waiting for them brings no quorum back. */
  get hasOnlyCopy(): boolean {
    return this.status.hasLog && this.#others.every((node) => this.#open.votes.present(node)?.hasLog === false)
  }

  /** Whether this server should be the one that continues alone. Undefined unless the site consists of it and that node. */
  isPreferredTo(node: string | undefined): boolean | undefined {
    const { hasLog, voters } = this.status
    if (!hasLog || this.#others.join() !== node) return undefined
    return voters.length === 1 ? voters[0] === this.#options.self : this.#open.votes.isPreferredTo(node)
  }

  /** By the monotonic clock: the last message from this node, or from any. Without one, when the log was opened. */
  heardAtMs(node?: string): number {
    return Math.max(this.#openedMs, ...(node ? [this.#heardMs.get(node) ?? 0] : this.#heardMs.values()))
  }

  /** A server without a vote never campaigns, so its `status.leader` may be long dead. */
  get leaderSilenceMs(): number {
    const { leader } = this.status
    const { self, clock } = this.#options
    return leader === undefined || leader === self ? 0 : clock.monotonicMs() - this.heardAtMs(leader)
  }

  /** Resolves when this node has everything that was committed before the call. Throws StoreError. */
  barrier(): Promise<void> {
    return this.#open.replica.barrier()
  }

  /** Resolves with the new version, once a quorum has the changes on disk and this node shows them. Throws StoreError. */
  commit(changes: readonly RecordChange[]): Promise<number> {
    return this.#open.replica.commit(changes)
  }

  /** Passes on what the cluster has recorded: the generation, and the one node that may begin its log. */
  async follow(generation: number, founder: NodeId | undefined): Promise<void> {
    await this.#adopt({ generation, fork: 0 })
    const isFounder = (stored: Stored): boolean =>
      stored.id === founder && stored.base.index === 0 && compareHistories(stored, { generation, fork: 0 }) === 0
    if (isFounder(this.#stored)) await this.#reopen((stored) => (isFounder(stored) ? ownLog(stored, 0) : undefined))
  }

  /** Continues alone from this node's copy. What other servers have decided without it is lost when they meet. */
  takeOver(cause: ForkCause = 'person'): Promise<void> {
    const { members, self } = this.#options
    const place = Math.max(0, members().toSorted().indexOf(self))
    return this.#reopen((stored) =>
      stored.base.index > 0 ? ownLog(stored, nextFork(stored.fork, cause, place)) : undefined,
    )
  }

  get keepsPairing(): boolean {
    return this.#open.votes.keepsPairing
  }

  /**
   * For two servers that stop together: this one no longer claims the pairing or hands its vote over, so that either can claim it
   * later. It has no effect unless the arbiter responds, and could grant that claim.
   */
  keepPairing(isWanted: boolean): Promise<void> {
    return this.#open.votes.keepPairing(isWanted)
  }

  /** Hands the vote over if the others need it, and stops. */
  async leave(): Promise<void> {
    if (this.keepsPairing) return this.stop()
    this.#isLeaving = true
    for (let waitedMs = 0; waitedMs < leaveMs && this.#canHandOver(); waitedMs += leaveStepMs) {
      this.#check()
      await new Promise((resolve) => setTimeout(resolve, leaveStepMs))
    }
    await this.stop()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#stopChecks()
    await Promise.all([this.#open.replica.stop(), this.#reopening])
  }

  get #stored(): Stored {
    return this.#open.file.stored
  }

  get #others(): string[] {
    return this.#options.members().filter((node) => node !== this.#options.self)
  }

  #canHandOver(): boolean {
    const { leader, voters } = this.status
    const isNeeded = voters.length < 3 && [leader, ...voters].includes(this.#options.self)
    return isNeeded && this.#others.some((node) => this.#open.votes.present(node)?.isLeaving === false)
  }

  #start(file: LogFile): { file: LogFile; replica: Replica; votes: VoteController } {
    const { clock, changed } = this.#options
    const send = (to: NodeId, body: Body): void => this.#send(nameOf(to), body)
    const replica = new Replica({ file, clock, changed, send, failed: (error) => this.#failed(error) })
    const fork = (cause: ForkCause): void => void (this.#open.replica === replica && this.takeOver(cause))
    return { file, replica, votes: new VoteController(this.#options, replica, file.stored.id, fork) }
  }

  #check(): void {
    const { clock, self } = this.#options
    if (this.#failure && clock.monotonicMs() - this.#failure.atMs >= reopenMs) void this.#reopen()
    if (this.#failure || this.#reopening) return
    const { votes } = this.#open
    votes.check(this.#isLeaving)
    const { leader } = this.status
    for (const node of this.#others)
      if (!leader || this.#isLeaving || (leader === self && !votes.present(node))) this.#send(node, {})
  }

  #send(node: string, body: Body): void {
    const { site, id: from, generation, fork, base } = this.#stored
    this.#options.transport.send(node, {
      ...body,
      site,
      from,
      generation,
      fork,
      hasLog: base.index > 0,
      isLeaving: this.#isLeaving,
    })
  }

  #receive(envelope: Envelope): void {
    const { site, self, log } = this.#options
    if (envelope.site !== site || this.#isStopped) return
    this.#heardMs.set(nameOf(envelope.from), this.#options.clock.monotonicMs())
    void this.#adopt(envelope)
    if (this.#reopening || this.#failure) return
    if (compareHistories(envelope, this.#stored) < 0) return void this.#send(nameOf(envelope.from), {})
    try {
      this.#open.replica.receive(envelope)
    } catch (error) {
      log.error("this node's site log contradicts the leader's, and is fetched again", { error: String(error) })
      return void this.#reopen((stored) => emptyLog({ ...stored, id: newId(self) }))
    }
    this.#open.votes.heard(envelope)
    if (envelope.isLeaving && !envelope.raft) this.#open.votes.check(this.#isLeaving)
  }

  async #adopt({ generation, fork }: History): Promise<void> {
    if (compareHistories({ generation, fork }, this.#latest) > 0) this.#latest = { generation, fork }
    if (compareHistories(this.#latest, this.#stored) > 0 && !this.#failure) await this.#reopen()
  }

  /** Stops the replica, and starts another on the file or on its replacement. A call during another one only waits for that. */
  #reopen(replacementOf?: (stored: Stored) => Stored | undefined): Promise<void> {
    const reopen = async (): Promise<void> => {
      await this.#open.replica.stop()
      if (this.#isStopped) return
      const file = await openFile(this.#options)
      // A node that still cannot write must stay out, or it could use up the grant that its partner needs.
      if (this.#failure) await file.rewrite(file.stored)
      const isSuperseded = compareHistories(this.#latest, file.stored) > 0
      const next = isSuperseded ? emptyLog({ ...file.stored, ...this.#latest }) : replacementOf?.(file.stored)
      const opened = next ? await LogFile.create(this.#options.disk, next) : file
      if (!this.#isStopped) this.#open = this.#start(opened)
      this.#failure = undefined
    }
    this.#reopening ??= reopen()
      .catch((error: Error) => this.#failed(error))
      .finally(() => {
        this.#reopening = undefined
        this.#options.changed()
      })
    return this.#reopening
  }

  #failed({ message }: Error): void {
    this.#options.log.error('the site log cannot be written; trying again', { error: message })
    this.#failure = { message, atMs: this.#options.clock.monotonicMs() }
    this.#options.changed()
  }
}

const newId = (name: string): NodeId => `${name}/${randomSuffix()}`

async function openFile({ disk, site, self, log }: SiteLogOptions): Promise<LogFile> {
  const file = await LogFile.open(disk)
  if (!file && (await LogFile.exists(disk)))
    log.error(
      "the file site-log/log is damaged or outdated, so it is fetched from the site's other servers: check the disk",
    )
  if (file?.stored.site === site && nameOf(file.stored.id) === self) return file
  return LogFile.create(disk, emptyLog({ site, id: newId(self), generation: 0, fork: 0 }))
}
