import type { Clock } from '../clock/clock.ts'
import { Throttle } from '../concurrency/throttle.ts'
import { knownFeatureLevel, previousFeatureLevel } from '../log/codec/feature-level.ts'
import type { MemberLog } from '../log/member-log.ts'
import type { Logger } from '../logger/logger.ts'
import type { NodeId } from '../raft/entry.ts'
import type { RaftStatus } from '../raft/raft.ts'
import { StoreError } from '../store/store.ts'
import { chooseLeader, type LeaderRules, leaderRules } from './leader-selection.ts'
import { median } from './median.ts'
import type { MemberSource } from './members.ts'
import { chooseVotersOrPair, type PairSource } from './pair-selection.ts'
import type { Report } from './report.ts'
import { chooseSuccessor, type MemberFacts, type VoterRules, voterRules } from './voter-selection.ts'

export interface VoterControllerOptions {
  self: NodeId
  log: MemberLog
  source: MemberSource
  pair: PairSource
  /** The value of `clock.monotonicMs()` at the node's last Raft message. */
  heardMs(id: NodeId): number | undefined
  /** This node's own report, and the latest from each other node since this node became leader. */
  reports(): ReadonlyMap<NodeId, Report>
  /** The longest silence of a working node between two heartbeats. It does not count as being silent. */
  heartbeatGapMs: number
  clock: Clock
  logger: Logger
  rules?: Partial<VoterRules & LeaderRules>
  /** Overrides this build's feature level in tests. */
  knownFeatureLevel?: number
  /** See `Consensus.heldLevel`. */
  heldLevel?(): number | undefined
}

/** A node that lags by more entries than this has not caught up. */
const maxLag = 1024
/** Timeouts during a graceful stop: for a successor to respond, and for it to take over the vote. */
const [successorResponseMs, leaveTimeoutMs] = [1500, 4000]
const pollMs = 10
/** The least time between two requests that all members respond at once. */
const rollCallMs = 2000
/**
 * A member counts as removed after it has been missing from the state for this long. A new leader's state may lag
 * slightly.
 */
const removedAfterMs = 2000
/** The ticks that are skipped after a check that found all members present and nothing to change. */
const settledTicks = 4

/** A member that prevents the cluster from reaching a feature level. */
export interface Lagging {
  id: NodeId
  /** True if its build does not know the level, false if it has not reported its level yet. */
  isOlder: boolean
  /** This is the leader, which knows the level but holds it back. */
  isHeld?: true
}

/**
 * Runs on the leader and manages voters and learners, leadership transfers and the feature level. Idle on other nodes.
 */
export class VoterController {
  readonly #options: VoterControllerOptions
  readonly #rules: VoterRules & LeaderRules
  /** The term in which this node leads, and since when. */
  #leadership: { term: number; sinceMs: number } | undefined
  readonly #missingSinceMs = new Map<NodeId, number>()
  readonly #presentSinceMs = new Map<NodeId, number>()
  #heldBack: ReadonlyMap<NodeId, string> = new Map()
  #isRaising = false
  #ticksToSkip = 0
  #soon: ReturnType<typeof setImmediate> | undefined
  readonly #checking = new Throttle(() => this.check())
  #rollCallMs = Number.NEGATIVE_INFINITY

  constructor(options: VoterControllerOptions) {
    this.#options = options
    this.#rules = { ...voterRules, ...leaderRules, ...options.rules }
  }

  /** On the leader: the members that do not vote although more voters are wanted, with the reason for each. */
  get heldBack(): ReadonlyMap<NodeId, string> {
    return this.#heldBack
  }

  /**
   * On the leader: raises the feature level, after which only builds that know it can take part. If that would exclude
   * members, it changes nothing and returns them. A member that has been silent for long is ignored: it asks to be
   * upgraded when it returns.
   */
  async requireLevel(level: number): Promise<Lagging[]> {
    const { log } = this.#options
    if (log.featureLevel >= level) return []
    const lagging = this.laggingBehind(level)
    if (lagging.length === 0) await log.raiseFeatureLevel(level)
    return lagging
  }

  /** On the leader: the members that would prevent `requireLevel`. */
  laggingBehind(level: number): Lagging[] {
    this.check()
    if (this.#leadership === undefined) throw new StoreError('NoQuorum', 'this node is not the leader')
    return this.#lagging(level)
  }

  #lagging(level: number): Lagging[] {
    const { self, source, clock, heardMs, heldLevel } = this.#options
    if ((this.#options.knownFeatureLevel ?? knownFeatureLevel) < level) return [{ id: self, isOlder: true }]
    if ((heldLevel?.() ?? Infinity) < level) return [{ id: self, isOlder: true, isHeld: true }]
    const { sinceMs } = this.#leadership!
    const reports = this.#options.reports()
    return source.members().flatMap(({ id, joinedMs }) => {
      const known = reports.get(id)?.featureLevel
      // The clock that recorded the join may have been ahead.
      const joinedForMs = Math.abs(clock.nowMs() - joinedMs)
      const silentForMs = Math.min(joinedForMs, clock.monotonicMs() - Math.max(sinceMs, heardMs(id) ?? 0))
      const isOlder = known !== undefined
      if (id === self || (known ?? 0) >= level || silentForMs >= this.#patienceMs(level, isOlder)) return []
      return [{ id, isOlder }]
    })
  }

  /** How long a silent member holds a level back. */
  #patienceMs(level: number, hasReported: boolean): number {
    if (level > previousFeatureLevel) return this.#rules.replaceAfterMs
    // Every supported release reads this level, so the wait only has to show that the member is offline. A member that
    // has reported a lower level may miss one pulse.
    return (hasReported ? 2 : 1) * this.#options.heartbeatGapMs + this.#rules.presentMs
  }

  /** Call it about once a second. */
  tick(): void {
    if (this.#ticksToSkip-- <= 0) this.check()
  }

  /** Checks after this turn, once for all calls. Every member reports to a new leader at about the same time. */
  checkSoon(): void {
    this.#soon ??= setImmediate(() => {
      this.#soon = undefined
      this.#checking.request()
    })
  }

  /** Reconciles. Call it whenever members, reports or leadership change. */
  check(): void {
    this.#ticksToSkip = 0
    const { log, clock } = this.#options
    const { role, term } = log.leadership
    if (role !== 'leader') {
      this.#leadership = undefined
      this.#heldBack = new Map()
      return
    }
    if (this.#leadership?.term !== term) {
      this.#leadership = { term, sinceMs: clock.monotonicMs() }
      this.#missingSinceMs.clear()
      this.#presentSinceMs.clear()
    }
    const { status } = log
    if (status.isChangingConfiguration || status.isTransferring) return
    const members = this.#facts(status)
    if (members.length === 0) return
    this.#raiseToPreviousLevel()
    if (this.#changesMembers(status, members)) return
    if (this.#movesLeadership(status, members) || this.#heldBack.size > 0) return
    const isSettled = ({ id, isCaughtUp, silentForMs }: MemberFacts): boolean =>
      isCaughtUp && silentForMs === 0 && !this.#missingSinceMs.has(id)
    if (members.every(isSettled)) this.#ticksToSkip = settledTicks
  }

  /**
   * Call this during a graceful stop, before the log closes. If this node is the only voter, it hands the vote and
   * leadership to another member so that writes continue. Resolves when that is done or is not possible.
   */
  async leave(): Promise<void> {
    const { self, log, clock, logger, heardMs } = this.#options
    this.check()
    if (this.#leadership === undefined || log.status.configuration.voters.length !== 1) return
    const beganMs = clock.monotonicMs()
    const until = async (isSo: () => boolean, timeoutMs: number) => {
      while (!isSo() && clock.monotonicMs() - beganMs < timeoutMs) await new Promise((done) => setTimeout(done, pollMs))
      return isSo()
    }
    const isAlone = this.#facts(log.status).every(
      ({ id, silentForMs }) => id === self || silentForMs > this.#rules.presentMs,
    )
    if (isAlone) return
    log.pulse(false)
    const respondingSuccessor = () => {
      if (log.status.isChangingConfiguration) return undefined
      const successor = chooseSuccessor(self, this.#facts(log.status), this.#rules)
      // The successor must be responding now: once the change has begun, neither node can proceed without the other.
      return successor !== undefined && (heardMs(successor) ?? 0) > beganMs ? successor : undefined
    }
    const isLeading = () => this.#leadership !== undefined && log.leadership.role === 'leader'
    await until(() => !isLeading() || respondingSuccessor() !== undefined, successorResponseMs)
    const successor = isLeading() ? respondingSuccessor() : undefined
    if (successor === undefined) return
    const { voters, learners } = log.status.configuration
    const others = [...voters, ...learners].filter((id) => id !== successor)
    if (log.changeMembers({ voters: [successor], learners: others.toSorted() }) !== undefined) return
    const hasMoved = await until(() => log.leadership.leader === successor, leaveTimeoutMs)
    logger.info(hasMoved ? 'the voter role was transferred' : 'the transfer of the voter role timed out', {
      to: successor,
    })
  }

  #changesMembers(status: RaftStatus, members: MemberFacts[]): boolean {
    const { self, log, logger, source, pair } = this.#options
    const rules = { ...this.#rules, wantedVoters: source.wantedVoters?.() ?? this.#rules.wantedVoters }
    const { target, heldBack } = chooseVotersOrPair(self, status.configuration, members, rules, pair)
    this.#heldBack = heldBack
    if (target === undefined) return false
    const { reason, ...configuration } = target
    const promoted = target.voters.filter((id) => !status.configuration.voters.includes(id))
    const quorum = Math.floor(target.voters.length / 2) + 1
    const keepsVoters = promoted.length === 0 && target.voters.length === status.configuration.voters.length
    if (!keepsVoters && !(this.#respondNow(promoted) && this.#respondNow(target.voters, quorum))) return true
    const refusal = log.changeMembers(configuration)
    if (refusal === undefined)
      logger.info('changing the voters and learners', { reason, voters: target.voters.join(' ') })
    else if (refusal.code !== 'NotReady')
      logger.warn('the voters could not be changed', { reason, error: refusal.message })
    return true
  }

  #movesLeadership({ configuration }: RaftStatus, members: MemberFacts[]): boolean {
    const { self, log, clock, logger } = this.#options
    const reports = this.#options.reports()
    const voters = members
      .filter(({ id }) => configuration.voters.includes(id))
      .map((member) => ({ ...member, medianRttMs: medianRttMs(reports.get(member.id)) }))
    const move = chooseLeader(self, clock.monotonicMs() - this.#leadership!.sinceMs, voters, this.#rules)
    if (move === undefined) return false
    if (this.#respondNow([move.to]) && log.transferLeadership(move.to) === undefined)
      logger.info('leadership moves', move)
    return true
  }

  /** Whether enough of these nodes were heard a moment ago. If not, it asks all members to respond, since heartbeats are rare. */
  #respondNow(nodes: readonly NodeId[], needed = nodes.length): boolean {
    const { self, log, clock, heardMs } = this.#options
    const nowMs = clock.monotonicMs()
    const heard = nodes.filter((id) => id === self || nowMs - (heardMs(id) ?? -Infinity) <= this.#rules.presentMs)
    if (heard.length >= needed) return true
    if (nowMs - this.#rollCallMs < Math.min(rollCallMs, this.#rules.presentMs)) return false
    this.#rollCallMs = nowMs
    log.pulse(false)
    return false
  }

  /** Raises the cluster to the level of the previous release, as soon as no member holds it back. */
  #raiseToPreviousLevel(): void {
    const { log, logger } = this.#options
    const level = Math.min(this.#options.knownFeatureLevel ?? knownFeatureLevel, previousFeatureLevel)
    if (level <= log.featureLevel || this.#isRaising || this.#lagging(level).length > 0) return
    this.#isRaising = true
    logger.info('the feature level is raised', { from: log.featureLevel, to: level })
    log
      .raiseFeatureLevel(level)
      .catch((error: Error) => logger.warn('the feature level could not be raised', { error: error.message }))
      .finally(() => {
        this.#isRaising = false
      })
  }

  #facts(status: RaftStatus): MemberFacts[] {
    const { self, source, clock, heardMs, heartbeatGapMs, pair } = this.#options
    // One reading for all members, whose ages are compared.
    const [nowMs, wallMs] = [clock.monotonicMs(), clock.nowMs()]
    const known = source.members()
    if (known.length === 0) return []
    const byId = new Map(known.map((member) => [member.id, member]))
    const progresses = new Map(status.progress.map((one) => [one.id, one]))
    const reports = this.#options.reports()
    const { voters, learners } = status.configuration
    const present = [...voters, ...learners].filter((id) => !byId.has(id) && !this.#isRemoved(id, nowMs))
    for (const id of byId.keys()) this.#missingSinceMs.delete(id)
    return [...byId.keys(), ...present].map((id) => {
      const heard = heardMs(id) ?? 0
      const progress = progresses.get(id)
      const report = reports.get(id)
      // A voter that was never heard from is timed from the start of this leadership. Any other such member counts as
      // absent.
      const never = voters.includes(id) ? nowMs - this.#leadership!.sinceMs : Number.POSITIVE_INFINITY
      const silentForMs =
        id === self ? 0 : heard < this.#leadership!.sinceMs ? never : Math.max(0, nowMs - heard - heartbeatGapMs)
      if (silentForMs > this.#rules.presentMs) this.#presentSinceMs.delete(id)
      else if (!this.#presentSinceMs.has(id)) this.#presentSinceMs.set(id, nowMs)
      const { joinedMs = 0, site, isHome, zone, isPublic, reach } = byId.get(id) ?? {}
      return {
        id,
        site,
        isHome,
        zone,
        isPublic,
        reach,
        joinedForMs: wallMs - joinedMs,
        silentForMs,
        presentForMs: nowMs - (this.#presentSinceMs.get(id) ?? nowMs),
        isCaughtUp:
          id === self ||
          (isFollowing(progress?.state) && status.commit - progress!.match <= maxLag && !pair.isLeaving(id)),
        writeP99Ms: report?.writeP99Ms,
        links: report && new Map(report.links.map(({ peer, isDirect }) => [peer, { isDirect }])),
      }
    })
  }

  #isRemoved(id: NodeId, nowMs: number): boolean {
    const sinceMs = this.#missingSinceMs.get(id) ?? nowMs
    this.#missingSinceMs.set(id, sinceMs)
    return nowMs - sinceMs >= removedAfterMs
  }
}

/** It gets entries as they come, from the leader or from peers. */
function isFollowing(state: string | undefined): boolean {
  return state === 'replicate' || state === 'fed'
}

export function medianRttMs(report: Report | undefined): number | undefined {
  return median(report?.links.flatMap(({ rttMs }) => rttMs ?? []) ?? [])
}
