import type CoreStorage from 'hypercore-storage'
import type { Duplex } from 'streamx'
import { within } from '../clock/deadline.ts'
import type { ConfigurationTarget, Fork, Pairing } from '../raft/configuration.ts'
import type { Leadership } from '../raft/effects.ts'
import type { NodeId } from '../raft/entry.ts'
import type { RaftStatus } from '../raft/raft.ts'
import { Refusal } from '../raft/refusal.ts'
import { StoreError } from '../store/store.ts'
import { ownCpu } from '../thread/cpu-starvation.ts'
import type { CommittedBlock, CommittedLog, ErasableLog } from './committed-log.ts'
import { Delivery } from './delivery.ts'
import { RaftDriver } from './driver/raft-driver.ts'
import type { Durations } from './durations.ts'
import { handOverLeadership } from './leadership-transfer.ts'
import { listenToPeers, raftSender } from './member-datagrams.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { openLogs } from './open-logs.ts'
import { type FeedPolicy, FeedSender } from './operations/feed-sender.ts'
import { LearnerFeed } from './operations/learner-feed.ts'
import type { Operations } from './operations/operations.ts'
import type { StoredDamage } from './operations/stored-damage.ts'
import { Proposals } from './proposal/proposals.ts'
import { outcomeOf } from './proposal/proposer.ts'
import { Timestamps } from './proposal/timestamps.ts'
import type { RaftLog } from './raft-log/raft-log.ts'
import { type Disk, openDisk } from './storage.ts'

/** How long this node's disk takes. */
export interface LogDurations {
  fsync: Durations
  append: Durations
}

const readTimeoutMs = 3000
const defaultProposeTimeoutMs = 8000
/** Requests take several round trips, so on slow lines their timeouts grow with the election timeout, up to this limit. */
const maxTimeoutMs = 30_000
/** Within a message of the link, whatever else is in it. */
const maxEntryBytes = 4 * 1024 * 1024 - 64 * 1024
/** Longest wait for another leader at an orderly end. */
const handOverTimeoutMs = 3000

/**
 * The log of a cluster of voters. A payload whose fate is not known is proposed again, so it may be committed twice: its
 * reader tells by its contents (the store by the transaction's id).
 */
export class MemberLog implements CommittedLog, ErasableLog {
  readonly #options: MemberLogOptions
  readonly #storage: CoreStorage
  readonly #fsync: Durations
  readonly #operations: Operations
  readonly #raftLog: RaftLog
  readonly #proposals: Proposals
  readonly #timestamps: Timestamps
  #driver!: RaftDriver
  #leadership: Leadership = { role: 'follower', term: 0, leader: null }
  readonly #delivery: Delivery
  /** On a learner, the operations that a peer pushes. */
  readonly feed: LearnerFeed
  #failure: StoreError | undefined
  #electionTimeoutMs = 0
  #read: { asked: Promise<number>; inTime: Promise<number> } | undefined

  private constructor(options: MemberLogOptions, disk: Disk, operations: Operations, raftLog: RaftLog) {
    this.#options = options
    this.#storage = disk.storage
    this.#fsync = disk.fsync
    this.#operations = operations
    this.#raftLog = raftLog
    this.#timestamps = new Timestamps({
      clock: options.clock,
      newest: () => operations,
      agreedOnTime: options.agreedOnTime,
      propose: (command, mayWait) => this.#driver.propose(command, mayWait),
    })
    this.#proposals = new Proposals({
      ...options,
      driver: () => this.#driver,
      featureLevel: () => operations.featureLevel,
      append: (payload, mayWait) => this.#timestamps.propose(payload, undefined, mayWait),
      assertOpen: () => this.#assertOpen(),
    })
    this.#delivery = new Delivery({
      operations,
      logger: options.logger,
      leader: () => this.#leadership.leader,
      openReplication: (leader) => options.openReplication(leader),
      state: options.state,
      assertOpen: () => this.#assertOpen(),
      fed: (position) => this.#driver.fed(position),
      failed: (error) => this.#driver.fail(error),
    })
    this.feed = new LearnerFeed({
      clock: options.clock,
      logger: options.logger,
      open:
        options.openFeed ?? (() => Promise.reject(new Error('this node does not request operations from its peers'))),
      begin: () => this.#driver.beginFeed(),
      take: (first, stored) => this.#delivery.take(first, stored),
      decline: () => this.#driver.declineFeed(),
      progress: () => ({ length: operations.length, announced: this.#driver.status.announced }),
    })
  }

  /** Throws when the log here is another cluster's, damaged or newer than this build. */
  static async open(options: MemberLogOptions, disk = openDisk(options)): Promise<MemberLog> {
    try {
      const { operations, raftLog } = await openLogs(disk.storage, options)
      const log = new MemberLog(options, disk, operations, raftLog)
      await log.#start()
      return log
    } catch (error) {
      await disk.storage.close()
      throw error
    }
  }

  get length(): number {
    return this.#operations.length
  }

  get storedLength(): number {
    return Math.max(this.#operations.length, this.#raftLog.lastIndex)
  }

  get floor(): number {
    return this.#operations.floor
  }

  get damage(): StoredDamage | undefined {
    return this.#options.damage
  }

  get term(): number {
    return this.#leadership.term
  }

  get leadership(): Leadership {
    return this.#leadership
  }

  /** The newest stamp, in ms since the epoch; 0 before the first. */
  get timeMs(): number {
    return this.#operations.timeMs
  }

  /** What a node must understand to take part, see feature-level.ts. */
  get featureLevel(): number {
    return this.#operations.featureLevel
  }

  /** The speed of this node's disk: the 99th percentile of its latest fsyncs, which learners make too. */
  get writeP99Ms(): number {
    return this.#fsync.paddedPercentileMs(0.99)
  }

  /** For metrics: of each fsync, and of each write to the Raft log, which waits for one. */
  get durations(): LogDurations {
    return { fsync: this.#fsync, append: this.#driver.writeDurations }
  }

  get status(): RaftStatus {
    return this.#driver.status
  }

  async propose(payload: Uint8Array): Promise<void> {
    this.#assertOpen()
    this.feed.active()
    await this.#proposals.propose(payload, this.#options.proposeTimeoutMs ?? this.#timeoutMs(defaultProposeTimeoutMs))
  }

  subscribe(from: number, deliver: (blocks: CommittedBlock[]) => Promise<void>): Promise<void> {
    return this.#delivery.subscribe(from, deliver)
  }

  async readIndex(): Promise<number> {
    this.#assertOpen()
    this.feed.active()
    const late = () =>
      new StoreError(
        'NoQuorum',
        `no quorum confirmed the latest state in time${ownCpu.isStarved ? ', probably because this node is starved of CPU' : ''}`,
      )
    const asked = this.#driver.readIndex()
    if (this.#read?.asked !== asked) this.#read = { asked, inTime: within(this.#timeoutMs(readTimeoutMs), asked, late) }
    return this.#read.inTime
  }

  flush(): Promise<void> {
    return this.#operations.flush()
  }

  get(index: number): Promise<CommittedBlock | undefined> {
    return this.#operations.get(index)
  }

  /** Gives the room of old blocks back, on this node alone. Ranges are `[first, end)`, in order. */
  clear(ranges: readonly (readonly [number, number])[]): Promise<void> {
    return this.#operations.clear(ranges)
  }

  find(matches: (block: CommittedBlock) => boolean): Promise<number[]> {
    return this.#operations.find(matches)
  }

  async scrub(): Promise<void> {
    const { applied } = this.#driver.status
    await this.#operations.flush()
    await this.#raftLog.discardThrough(applied)
    await this.#storage.compact()
  }

  /** Hands leadership to another voter, if this node has it. */
  transferLeadership(to: NodeId): Refusal | undefined {
    return this.#driver.transferLeadership(to)
  }

  /**
   * Begins the change to these voters and learners, if this node leads and no other change is under way;
   * `status.isChangingConfiguration` says when it is done.
   */
  changeMembers(target: ConfigurationTarget): Refusal | undefined {
    const begun = this.#driver.proposeConfiguration(target)
    return begun instanceof Refusal ? begun : undefined
  }

  /** See `Raft.takeOver`. Its messages leave after this turn of the event loop. */
  takeOver(granted: Pairing, fork?: Fork): boolean {
    return this.#driver.takeOver(granted, fork)
  }

  /** It has failed, or is closed. */
  get isStopped(): boolean {
    return this.#failure !== undefined
  }

  /** At the leader: from here on entries may need this level. Only once every member knows it. */
  async raiseFeatureLevel(level: number): Promise<void> {
    const fate = await this.#timestamps.propose(new Uint8Array(), level)
    const outcome = outcomeOf(fate)
    if (outcome !== 'committed') throw new StoreError('NoQuorum', `the feature level is not raised: ${outcome}`)
  }

  /** At the leader: from here on cluster time is this. */
  async setTimeBack(toMs: number): Promise<void> {
    const outcome = outcomeOf(await this.#timestamps.setBack(toMs))
    if (outcome !== 'committed') throw new StoreError('NoQuorum', `cluster time is not set: ${outcome}`)
  }

  /** For the median round trip to the other nodes: a follower that hears no leader for this long, up to twice, campaigns. */
  setElectionTimeout(timeoutMs: number): void {
    this.#electionTimeoutMs = timeoutMs
    this.#driver.setElectionTimeout(timeoutMs)
  }

  /**
   * On the leader, sends a heartbeat to every member in one turn and restarts their intervals. Elsewhere it does nothing.
   * `mayBeRoutine` false: the learners' responses are needed at once.
   */
  pulse(mayBeRoutine = true): void {
    this.#driver.pulse(mayBeRoutine)
  }

  /** Pushes operations to a learner until the stream closes. Throws if the first ones are no longer stored. */
  sendFeed(stream: Duplex, policy: FeedPolicy): FeedSender {
    if (policy.from < this.floor) throw new Error(`operations before ${this.floor} are no longer stored here`)
    const hurried = (seconds: number): void => {
      this.feed.hurry(seconds)
      this.#driver.hurry(1000 * seconds)
    }
    return new FeedSender(stream, { ...policy, operations: this.#operations, clock: this.#options.clock, hurried })
  }

  /** One end of a stream that serves the operations to a node that lags. */
  replicate(isInitiator: boolean): Duplex {
    return this.#operations.replicate(isInitiator)
  }

  /** Hands leadership over first, so that the others need not wait for an election timeout. */
  async close(): Promise<void> {
    const untilMs = this.#options.clock.monotonicMs() + handOverTimeoutMs
    this.#proposals.release()
    this.feed.close()
    await handOverLeadership(this, () => this.#failure !== undefined || this.#options.clock.monotonicMs() > untilMs)
    this.#failure ??= new StoreError('Closed', 'the log is closed')
    this.#delivery.end()
    await this.#driver.stop(this.#failure)
    await this.#delivery.settled()
    await this.#raftLog.close()
    await this.#operations.close()
    await this.#storage.close()
  }

  #timeoutMs(leastMs: number): number {
    return Math.max(leastMs, Math.min(this.#electionTimeoutMs, maxTimeoutMs))
  }

  async #start(): Promise<void> {
    const { id, random, clock, logger, transport, tickMs, maxKeptBytes } = this.#options
    this.#driver = await RaftDriver.start({
      id,
      log: this.#raftLog,
      applied: this.#operations.length,
      random,
      clock,
      logger,
      tickMs,
      maxKeptBytes,
      transport,
      limits: { maxEntryBytes },
      send: raftSender(transport),
      operations: this.#operations,
      apply: (entries) => this.#delivery.apply(entries),
      install: (snapshot) => this.#delivery.install(snapshot.index),
      feedChanged: (source) => (source === 'elsewhere' ? this.feed.offered() : this.feed.end()),
      leadershipChanged: (leadership) => {
        this.#leadership = leadership
        this.#proposals.leadershipChanged(leadership.leader)
        this.#options.leadershipChanged?.(leadership)
      },
      failed: (error) => {
        this.#failure ??= new StoreError('Poisoned', `the log has stopped: ${error.message}`, {}, { cause: error })
        this.#options.failed?.(error)
      },
    })
    listenToPeers(this.#options, this.#driver, this.#proposals)
    if (this.#options.leaderHint) this.#driver.reachable(this.#options.leaderHint)
  }

  #assertOpen(): void {
    if (this.#failure !== undefined) throw this.#failure
  }
}
