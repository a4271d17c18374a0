import type { Clock } from '../clock/clock.ts'
import { commonFeatureLevel, generalFeatureLevel, knownFeatureLevel } from '../log/codec/feature-level.ts'
import type { MemberLog } from '../log/member-log.ts'
import type { Logger } from '../logger/logger.ts'
import type { NodeId } from '../raft/entry.ts'
import type { RaftStatus } from '../raft/raft.ts'
import { StoreError } from '../store/store.ts'
import { chooseLeader, type LeaderRules, leaderRules } from './leader-selection.ts'
import { median } from './median.ts'
import type { MemberSource } from './members.ts'
import type { Report } from './report.ts'
import { chooseSuccessor, chooseVoters, type MemberFacts, type VoterRules, voterRules } from './voter-selection.ts'

export interface VoterControllerOptions {
  self: NodeId
  log: MemberLog
  source: MemberSource
  /** `clock.monotonicMs()` when a node's log was last heard. */
  heardMs(id: NodeId): number | undefined
  /** What each of the others has reported since this node leads, and this node's own. */
  reports(): ReadonlyMap<NodeId, Report>
  clock: Clock
  logger: Logger
  rules?: Partial<VoterRules & LeaderRules>
  /** What this build knows; another one in tests. */
  knownFeatureLevel?: number
}

/** Further behind than this a node has not caught up. */
const maxLag = 1024
/** At an orderly end: how long another member has to show that it is there, and then to take the vote. */
const [heirAnswerMs, leaveTimeoutMs] = [1500, 4000]
const pollMs = 10
/** How long the state has to be without a member until that counts as removed: a new leader's may be a little behind. */
const removedAfterMs = 2000

/** A member that keeps the cluster from a feature level. */
export interface Lagging {
  id: NodeId
  /** Its build does not know the level; else it has not said yet what it knows. */
  isOlder: boolean
}

/** The leader's care for who votes and learns, where leadership is, and the feature level. Others do nothing. */
export class VoterController {
  readonly #options: VoterControllerOptions
  readonly #rules: VoterRules & LeaderRules
  /** The term in which this node leads, and since when. */
  #reign: { term: number; sinceMs: number } | undefined
  readonly #heardMs = new Map<NodeId, number>()
  readonly #missingSinceMs = new Map<NodeId, number>()
  readonly #presentSinceMs = new Map<NodeId, number>()
  #heldBack: ReadonlyMap<NodeId, string> = new Map()
  #isRaising = false

  constructor(options: VoterControllerOptions) {
    this.#options = options
    this.#rules = { ...voterRules, ...leaderRules, ...options.rules }
  }

  /** At the leader: members that do not vote although they could be wanted to, and why. */
  get heldBack(): ReadonlyMap<NodeId, string> {
    return this.#heldBack
  }

  /** At the leader: what all members have said they know; 0 while one has not been heard. */
  get commonLevel(): number {
    const { self, source } = this.#options
    const reports = this.#options.reports()
    const own = this.#options.knownFeatureLevel ?? knownFeatureLevel
    return commonFeatureLevel(source.members().map(({ id }) => (id === self ? own : reports.get(id)?.featureLevel)))
  }

  /**
   * At the leader: from now on only builds that know this level take part. Gives the members that this would shut out; while there
   * are any, nothing changes. Who was not heard for as long as a voter may be is not waited for: its build says that it has to be
   * upgraded when it comes back.
   */
  async requireLevel(level: number): Promise<Lagging[]> {
    const { log } = this.#options
    if (log.featureLevel >= level) return []
    this.check()
    const lagging = this.#laggingBehind(level)
    if (lagging.length === 0) await log.raiseFeatureLevel(level)
    return lagging
  }

  #laggingBehind(level: number): Lagging[] {
    const { self, source, clock, heardMs } = this.#options
    if (this.#reign === undefined) throw new StoreError('NoQuorum', 'this node does not lead')
    const { sinceMs } = this.#reign
    const reports = this.#options.reports()
    return source.members().flatMap(({ id }) => {
      const known = reports.get(id)?.featureLevel
      const silentForMs = clock.monotonicMs() - Math.max(sinceMs, heardMs(id) ?? 0)
      if (id === self || (known ?? 0) >= level || silentForMs >= this.#rules.replaceAfterMs) return []
      return [{ id, isOlder: known !== undefined }]
    })
  }

  /** Does what is due. To be called about once a second, and when members, reports or leadership have changed. */
  check(): void {
    const { log, clock } = this.#options
    const { role, term } = log.leadership
    if (role !== 'leader') {
      this.#reign = undefined
      this.#heldBack = new Map()
      return
    }
    if (this.#reign?.term !== term) {
      this.#reign = { term, sinceMs: clock.monotonicMs() }
      this.#heardMs.clear()
      this.#missingSinceMs.clear()
      this.#presentSinceMs.clear()
    }
    const { status } = log
    if (status.isChangingConfiguration || status.isTransferring) return
    const members = this.#facts(status)
    if (members.length === 0 || this.#changesMembers(status, members)) return
    this.#raiseLevel(members)
    this.#movesLeadership(status, members)
  }

  /**
   * At an orderly end, before the log closes: where this node alone votes, another member gets the vote and leads, so that
   * writes go on. Resolves when it does, or when nobody can.
   */
  async leave(): Promise<void> {
    const { self, log, clock, logger, heardMs } = this.#options
    this.check()
    if (this.#reign === undefined || log.status.configuration.voters.length !== 1) return
    const beganMs = clock.monotonicMs()
    const until = async (isSo: () => boolean, timeoutMs: number) => {
      while (!isSo() && clock.monotonicMs() - beganMs < timeoutMs) await new Promise((done) => setTimeout(done, pollMs))
      return isSo()
    }
    const isAlone = this.#facts(log.status).every(
      ({ id, silentForMs }) => id === self || silentForMs > this.#rules.presentMs,
    )
    if (isAlone) return
    const heirThere = () => {
      if (log.status.isChangingConfiguration) return undefined
      const heir = chooseSuccessor(self, this.#facts(log.status), this.#rules)
      // It has to answer now: once the change has begun neither can go on without the other.
      return heir !== undefined && (heardMs(heir) ?? 0) > beganMs ? heir : undefined
    }
    const isLeading = () => this.#reign !== undefined && log.leadership.role === 'leader'
    await until(() => !isLeading() || heirThere() !== undefined, heirAnswerMs)
    const heir = isLeading() ? heirThere() : undefined
    if (heir === undefined) return
    const { voters, learners } = log.status.configuration
    const others = [...voters, ...learners].filter((id) => id !== heir)
    if (log.changeMembers({ voters: [heir], learners: others.toSorted() }) !== undefined) return
    const hasMoved = await until(() => log.leadership.leader === heir, leaveTimeoutMs)
    logger.info(hasMoved ? 'the vote was handed over' : 'the vote was not taken in time', { to: heir })
  }

  #changesMembers(status: RaftStatus, members: MemberFacts[]): boolean {
    const { self, log, logger, source } = this.#options
    const rules = { ...this.#rules, wantedVoters: source.wantedVoters?.() ?? this.#rules.wantedVoters }
    const { target, heldBack } = chooseVoters(self, status.configuration, members, rules)
    this.#heldBack = heldBack
    if (target === undefined) return false
    const { reason, ...configuration } = target
    const refusal = log.changeMembers(configuration)
    if (refusal === undefined) logger.info('who votes and learns changes', { reason, voters: target.voters.join(' ') })
    else if (refusal.code !== 'NotReady') logger.warn('who votes cannot be changed', { reason, error: refusal.message })
    return true
  }

  #movesLeadership({ configuration }: RaftStatus, members: MemberFacts[]): void {
    const { self, log, clock, logger } = this.#options
    const reports = this.#options.reports()
    const voters = members
      .filter(({ id }) => configuration.voters.includes(id))
      .map((member) => ({ ...member, medianRttMs: medianRttMs(reports.get(member.id)) }))
    const move = chooseLeader(self, clock.monotonicMs() - this.#reign!.sinceMs, voters, this.#rules)
    if (move === undefined || log.transferLeadership(move.to) !== undefined) return
    logger.info('leadership moves', move)
  }

  /** Once every member, heard or not, has announced it. */
  #raiseLevel(members: MemberFacts[]): void {
    const { self, log, logger } = this.#options
    const reports = this.#options.reports()
    const own = this.#options.knownFeatureLevel ?? generalFeatureLevel
    const common = commonFeatureLevel(members.map(({ id }) => (id === self ? own : reports.get(id)?.featureLevel)))
    const level = Math.min(common, own)
    if (level <= log.featureLevel || this.#isRaising) return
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
    const { self, source, clock, heardMs } = this.#options
    const nowMs = clock.monotonicMs()
    const known = source.members()
    if (known.length === 0) return []
    const joinedMs = new Map(known.map((member) => [member.id, member.joinedMs]))
    const reports = this.#options.reports()
    const { voters, learners } = status.configuration
    const present = [...voters, ...learners].filter((id) => !joinedMs.has(id) && !this.#isRemoved(id, nowMs))
    for (const id of joinedMs.keys()) this.#missingSinceMs.delete(id)
    return [...joinedMs.keys(), ...present].map((id) => {
      const heard = Math.max(heardMs(id) ?? 0, this.#heardMs.get(id) ?? 0)
      if (heard > 0) this.#heardMs.set(id, heard)
      const progress = status.progress.find((one) => one.id === id)
      const report = reports.get(id)
      // A voter has the whole time to be heard in; of any other it has to be known.
      const never = voters.includes(id) ? nowMs - this.#reign!.sinceMs : Number.POSITIVE_INFINITY
      const silentForMs = id === self ? 0 : heard > 0 ? nowMs - heard : never
      if (silentForMs > this.#rules.presentMs) this.#presentSinceMs.delete(id)
      else if (!this.#presentSinceMs.has(id)) this.#presentSinceMs.set(id, nowMs)
      return {
        id,
        joinedForMs: clock.nowMs() - (joinedMs.get(id) ?? 0),
        silentForMs,
        presentForMs: nowMs - (this.#presentSinceMs.get(id) ?? nowMs),
        isCaughtUp: id === self || (isFollowing(progress?.state) && status.commit - progress!.match <= maxLag),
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
