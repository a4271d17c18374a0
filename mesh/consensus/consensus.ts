import { setAlignedInterval } from '../clock/aligned-interval.ts'
import type { Clock } from '../clock/clock.ts'
import { ClusterClock, skewWarningMs } from '../clock/cluster-clock.ts'
import { claimCheckMs, missedPulseMs, raftTickMs } from '../clock/mesh-timing.ts'
import type { Links } from '../link/links.ts'
import { awaitReadmission } from '../log/await-readmission.ts'
import type { LogDurations, MemberLog } from '../log/member-log.ts'
import { openMemberLog } from '../log/open-member-log.ts'
import type { FeedPolicy } from '../log/operations/feed-sender.ts'
import { StoredDamage } from '../log/operations/stored-damage.ts'
import type { Logger } from '../logger/logger.ts'
import type { Arbiter } from '../pair/arbiter.ts'
import { type Configuration, membersOf } from '../raft/configuration.ts'
import type { Leadership } from '../raft/effects.ts'
import { StoreError } from '../store/store.ts'
import type { Tunnels } from '../tunnel/tunnels.ts'
import { requestConfiguration, serveConfiguration } from './configuration-tunnel.ts'
import type { LeaderRules } from './leader-selection.ts'
import { type Elections, LeaderTracker } from './leader-tracker.ts'
import type { MemberSource } from './members.ts'
import { openOperations, serveOperations } from './operations-tunnel.ts'
import { OwnReport } from './own-report.ts'
import { PairController } from './pair-controller.ts'
import { RaftChannel } from './raft-channel.ts'
import type { Report } from './report.ts'
import { Reports } from './reports.ts'
import { fetchState, type StateImages, serveState } from './state-tunnel.ts'
import { Tree } from './tree.ts'
import { type Lagging, medianRttMs, VoterController } from './voter-controller.ts'
import type { VoterRules } from './voter-selection.ts'

export interface ConsensusOptions extends Pick<FeedPolicy, 'mayDelay' | 'isSecret'> {
  /** Directory of the log's cores; made when absent. */
  directory: string
  /** The keyring's 32 secret bytes for the operations core, and their generation. */
  seed: Uint8Array
  generation: number
  /** See LogIdentity. */
  lineage?: string
  /** 32 secret bytes of this node alone. */
  secret: Uint8Array
  /** Who the cluster is; no secret. */
  cluster: string
  links: Links
  tunnels: Tunnels
  /** The state above the log, for nodes that have none or lag too far behind. Absent: only operations are exchanged. */
  state?: StateImages
  /** The machine's own. */
  clock: Clock
  logger: Logger
  /** The arbiter that a pairing of two voters names. */
  arbiterNamed?(name: string): Arbiter | undefined
  /** Told at each change, from the first election on. */
  leadershipChanged?(leadership: Leadership): void
  /** Told once: the log takes no further part until a restart (its disk failed, or this build is too old). */
  failed?(error: Error): void
  /** Default 100 ms: an election timeout of at least a second, a look at the voters each second. */
  tickMs?: number
  rules?: Partial<VoterRules & LeaderRules>
  /** See MemberLogOptions. */
  mayWait?(payload: Uint8Array): boolean
  /** See MemberLogOptions. */
  batchClassOf?(payload: Uint8Array): string | undefined
  /** See MemberLogOptions. */
  maxKeptBytes?: number
  /** For tests: what an older or newer build knows. */
  knownFeatureLevel?: number
}

/** For status, metrics and tests. */
export interface ConsensusStatus extends Leadership {
  configuration: Configuration
  /** At the leader: members that do not vote although more voters are wanted, and why. */
  heldBack: { id: string; reason: string }[]
  /** Peers whose log is another one, and why. */
  refused: { id: string; reason: string }[]
  /** How far the machine's clock is ahead of cluster time; negative when behind; undefined: never compared, and not behind the log. */
  skewMs: number | undefined
  featureLevel: number
  /** Since this node's start. */
  elections: Elections
  /** Entries of the Raft log known to be committed, and those applied here. */
  commit: number
  applied: number
}

const checkTicks = claimCheckMs / raftTickMs
const reportTicks = 50
/** The election timeout in median round trips, and what change of it is worth another timeout. */
const timeoutRtts = 10
const timeoutChange = 0.2

/** All that makes the log one log between the nodes: its channel, its operations, who votes, what time it is. */
export class Consensus {
  /** While set, this node keeps the cluster from going above this feature level, so that it can return to an earlier build. */
  heldLevel: number | undefined
  /** Cluster time, for everything above. */
  readonly clock: ClusterClock
  readonly tree: Tree
  readonly pair: PairController
  /** The damage found in the log's files. Available while the log is still opening. */
  readonly damage: StoredDamage
  readonly #options: ConsensusOptions
  readonly #own: OwnReport
  readonly #channel: RaftChannel
  readonly #reports: Reports
  readonly #leaders: LeaderTracker
  readonly #stopping = new AbortController()
  readonly #stopTimers: (() => void)[] = []
  #log: MemberLog | undefined
  #voterController: VoterController | undefined
  #unfollow: (() => void) | undefined
  #electionTimeoutMs = 0
  #waitsForQuorum = false
  #lastLevel = 0
  readonly #checkListeners = new Set<() => void>()

  /** Serves its protocols; before the links know any peer. */
  constructor(options: ConsensusOptions) {
    const { links, tunnels, clock, tickMs = raftTickMs } = options
    this.#options = options
    this.damage = new StoredDamage(options)
    this.clock = new ClusterClock(clock)
    this.#leaders = new LeaderTracker(this.clock, (id) => this.#channel.heardMs(id))
    this.pair = new PairController(options, {
      log: () => this.#log,
      hasNoLog: () => this.#waitsForQuorum,
      heardMs: (id) => this.#channel.heardMs(id),
      changed: () => this.#voterController?.checkSoon(),
    })
    this.tree = new Tree({ ...options, clock: this.clock, tickMs }, () => this.#log)
    const { router, planner, feeds } = this.tree
    this.#channel = new RaftChannel({
      ...options,
      router,
      identity: options,
      busy: () => feeds.markBusy(),
      hasDiverged: (peer) => this.pair.divergence(peer) !== undefined,
    })
    this.#own = new OwnReport({
      ...options,
      tickMs,
      heldLevel: () => this.heldLevel,
      writeP99Ms: () => this.#log?.writeP99Ms,
      isStanding: (peer) => planner.standing?.has(peer) ?? true,
    })
    this.#reports = new Reports({
      links,
      router,
      clock: this.clock,
      describe: () => this.#own.describe(),
      essence: (report) => this.#own.essence(report),
      heardMs: (id) => this.#channel.heardMs(id),
      voters: () => this.#log?.status.configuration.voters.length ?? 0,
      changed: () => this.#voterController?.checkSoon(),
    })
    serveOperations(tunnels, options, () => this.#log?.replicate(true))
    serveConfiguration(tunnels, options, links.self, () => this.#log?.status)
    const { state } = options
    if (state !== undefined)
      serveState(
        tunnels,
        options,
        () => this.#openLog,
        () => state.image(),
      )
  }

  /**
   * Opens this node's log. `isFounder`: it made the cluster, and begins the log when there is none; any other node without a
   * log waits here until a linked peer gives it the operations. The same at each start. `hadLog`: the founder has begun its log
   * before, so a missing log is an error.
   */
  async open(isFounder: boolean, hadLog = false): Promise<MemberLog> {
    const { links, tunnels, state, logger, tickMs = raftTickMs } = this.#options
    const identity = this.#options
    this.#stopTimers.push(setAlignedInterval(() => this.#check(), checkTicks * tickMs))
    const log = await openMemberLog({
      ...this.#options,
      clock: this.clock,
      id: links.self,
      isFounder,
      hadLog,
      damage: this.damage,
      transport: this.#channel,
      random: Math.random,
      signal: this.#stopping.signal,
      waitsForQuorum: (isWaiting) => {
        this.#waitsForQuorum = isWaiting
      },
      askConfiguration: () => requestConfiguration(links, tunnels, identity),
      openReplication: (leader) => openOperations(links, tunnels, this.#options, leader),
      openFeed: (from, avoid) => this.tree.feeds.open(from, avoid),
      state: state && {
        applied: () => state.applied(),
        required: () => state.required(),
        wanted: () => state.wanted(),
        adopt: (leader, has, minApplied) =>
          fetchState(links, tunnels, identity, leader, has, (chunks) => state.adopt(chunks, minApplied)),
      },
      leadershipChanged: (leadership) => this.#leadershipChanged(leadership),
      agreedOnTime: () => this.#agreedOnTime(),
    })
    this.#log = log
    this.pair.announce()
    this.clock.follow(() => log.timeMs)
    this.clock.hasOthers = () => membersOf(log.status.configuration).length > 1
    this.tree.check()
    this.#stopTimers.push(setAlignedInterval(() => this.#report(), reportTicks * tickMs))
    logger.info('the log is open', { operations: log.length })
    return log
  }

  /**
   * For a node whose files are damaged: closes its log, and resolves once the other voters have committed an entry without it.
   * They then have every write that this node has acknowledged. Rejects at `close`.
   */
  async awaitOtherQuorum(): Promise<void> {
    const { links, logger } = this.#options
    const log = this.#log
    this.#lastLevel = this.featureLevel
    this.#log = undefined
    await log?.close()
    await awaitReadmission({
      id: links.self,
      transport: this.#channel,
      random: Math.random,
      logger,
      signal: this.#stopping.signal,
      isLate: () => {
        this.#waitsForQuorum = true
      },
    })
  }

  /** Who the members are, once the state above the log is there: from now on this node, when it leads, sees to who votes. */
  keepVoters(source: MemberSource): void {
    const { links, logger, rules, knownFeatureLevel, tickMs = raftTickMs } = this.#options
    if (this.#log === undefined) throw new Error('the log is not open')
    const voterController = new VoterController({
      self: links.self,
      log: this.#log,
      source,
      pair: this.pair,
      heardMs: (id) => this.#channel.heardMs(id),
      reports: () => new Map<string, Report>([...this.#reports.received, [links.self, this.#own.describe()]]),
      heartbeatGapMs: (missedPulseMs / raftTickMs) * tickMs,
      clock: this.clock,
      logger,
      rules,
      knownFeatureLevel,
      heldLevel: () => this.heldLevel,
    })
    this.#voterController = voterController
    this.#unfollow = source.onChange(() => voterController.check())
    voterController.check()
  }

  /** This node has no log, and cannot open one before a quorum of the other voters has a leader. */
  get waitsForQuorum(): boolean {
    return this.#waitsForQuorum
  }

  /** Unlike `status`, it is also available after `awaitOtherQuorum` has closed the log. */
  get featureLevel(): number {
    return this.#log?.featureLevel ?? this.#lastLevel
  }

  get leadership(): Leadership {
    return this.#leaders.leadership
  }

  /** How long ago this node last heard a leader, led, or started. An idle learner hears the leader once per pulse. */
  get leaderSilenceMs(): number {
    return this.#leaders.silenceMs
  }

  /** Calls the listener about once a second, without a timer of its own, until the returned function is called. */
  onCheck(listener: () => void): () => void {
    this.#checkListeners.add(listener)
    return () => this.#checkListeners.delete(listener)
  }

  /** Throws until `open` has resolved. */
  get log(): Pick<MemberLog, 'readIndex' | 'flush' | 'find' | 'scrub' | 'transferLeadership'> {
    return this.#openLog
  }

  /** What runs above the mesh works: to be called every ten seconds or less. The leader is told over the link. */
  live(): void {
    const isNews = this.#own.aliveMs === undefined
    this.#own.aliveMs = this.clock.monotonicMs()
    if (isNews) this.#reports.check()
  }

  /**
   * What runs above the mesh has stopped working: this node no longer counts as alive, and if it leads, it hands leadership
   * to the voter with the newest log that answers. It still votes. To be called again every few seconds.
   */
  standDown(): void {
    this.#own.aliveMs = undefined
    const { role, configuration, progress } = this.#openLog.status
    if (role !== 'leader') return
    const heardMs = (id: string) => this.#channel.heardMs(id) ?? 0
    const [successor] = progress
      .filter(({ id }) => id !== this.#options.links.self && configuration.voters.includes(id))
      .sort((one, other) => other.match - one.match || heardMs(other.id) - heardMs(one.id))
    if (successor !== undefined) this.#openLog.transferLeadership(successor.id)
  }

  /** At the leader: when each node's `live` was last heard of (`clock.monotonicMs()`), since it leads. */
  get alive(): ReadonlyMap<string, number> {
    const { links } = this.#options
    const { aliveMs } = this.#own
    return new Map([...this.#reports.alive, ...(aliveMs === undefined ? [] : [[links.self, aliveMs] as const])])
  }

  /** One node's entry of `alive`. */
  aliveMs(id: string): number | undefined {
    return id === this.#options.links.self ? this.#own.aliveMs : this.#reports.aliveMs(id)
  }

  /** At the leader: see `VoterController.requireLevel`. */
  async requireLevel(level: number, { isDryRun = false } = {}): Promise<Lagging[]> {
    if (this.#voterController === undefined) throw new StoreError('NoQuorum', 'the cluster membership is not known yet')
    return isDryRun ? this.#voterController.laggingBehind(level) : await this.#voterController.requireLevel(level)
  }

  /** At the leader: cluster time becomes what the machines' clocks agree on, though later was stamped. Gives both times. */
  async setTimeBack(): Promise<{ fromMs: number; toMs: number }> {
    const fromMs = this.#openLog.timeMs
    const toMs = this.clock.agreedMs()
    if (fromMs - toMs < skewWarningMs) throw new StoreError('Invalid', 'cluster time is not ahead of the clocks')
    await this.#openLog.setTimeBack(toMs)
    this.#reports.voidAnswers()
    return { fromMs, toMs }
  }

  /** For metrics. */
  get durations(): LogDurations {
    return this.#openLog.durations
  }

  get status(): ConsensusStatus {
    const { configuration, role, term, leader, commit, applied } = this.#openLog.status
    const listed = (reasons: ReadonlyMap<string, string> = new Map()) =>
      [...reasons].map(([id, reason]) => ({ id, reason }))
    return {
      role,
      term,
      leader,
      configuration,
      heldBack: listed(this.#voterController?.heldBack),
      refused: listed(new Map([...this.#channel.refusals, ...this.pair.refusals])),
      skewMs: this.#reports.isCompared || this.clock.stampAheadMs > skewWarningMs ? this.clock.skewMs : undefined,
      featureLevel: this.#openLog.featureLevel,
      elections: this.#leaders.elections,
      commit,
      applied,
    }
  }

  /** Whom this node must stay linked with, members or not: one that is removed takes part until it is out of the log. */
  get participants(): string[] {
    return this.#log === undefined ? [] : membersOf(this.#log.status.configuration)
  }

  /** Hands leadership over, the only vote too, and closes the log; ends an `open` that waits. The store over it goes first, the links after. */
  async close(): Promise<void> {
    this.#stopping.abort(new Error('consensus is closed'))
    this.#unfollow?.()
    await this.pair.leave()
    await this.#voterController?.leave()
    for (const stop of this.#stopTimers) stop()
    this.#reports.close()
    await this.#log?.close()
    this.tree.close()
  }

  get #openLog(): MemberLog {
    if (this.#log === undefined) throw new Error('the log is not open')
    return this.#log
  }

  #agreedOnTime(): Promise<void> | undefined {
    if (this.clock.isAnchored || this.leadership.role !== 'leader' || this.#log === undefined) return undefined
    return this.#reports.agreedOnTime()
  }

  #leadershipChanged(leadership: Leadership): void {
    this.#leaders.follow(leadership)
    this.tree.check()
    this.#reports.follow(leadership)
    this.#options.leadershipChanged?.(leadership)
    // Not within Raft's own turn: the check may change members.
    this.#voterController?.checkSoon()
  }

  #check(): void {
    this.tree.check()
    this.pair.check()
    this.#voterController?.tick()
    for (const listener of this.#checkListeners) listener()
  }

  #report(): void {
    this.#reports.check()
    this.tree.router.update()
    const rttMs = medianRttMs(this.#own.describe())
    if (rttMs === undefined) return
    const timeoutMs = timeoutRtts * rttMs
    if (Math.abs(timeoutMs - this.#electionTimeoutMs) < timeoutChange * this.#electionTimeoutMs) return
    this.#electionTimeoutMs = timeoutMs
    this.#log?.setElectionTimeout(timeoutMs)
  }
}
