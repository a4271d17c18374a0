import { setTimeout as sleep } from 'node:timers/promises'
import type { Links } from '../link/links.ts'
import { siteLogLevel } from '../log/codec/feature-level.ts'
import type { MemberLog } from '../log/member-log.ts'
import type { Logger } from '../logger/logger.ts'
import { type Arbiter, askArbiter, type Claim, routerArbiter } from '../pair/arbiter.ts'
import { compareForks } from '../pair/fork.ts'
import { claimablePairing, isVoter, membersOf, votersOf } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import type { RaftStatus } from '../raft/raft.ts'
import { PairChannel } from './pair-channel.ts'

interface PairOptions {
  links: Links
  logger: Logger
}

interface PairSources {
  log(): MemberLog | undefined
  hasNoLog(): boolean
  heardMs(id: NodeId): number | undefined
  /** The voters may have to change. */
  changed(): void
}

/**
 * Checks without progress before a claim. The former leader is first, so that a broken path does not move leadership. After a
 * start the link needs time: the partner may know that this disk is an older copy.
 */
const claimAfterChecks = { leader: 2, follower: 3, stuck: 5, started: 15 }
const [leaveTimeoutMs, pollMs] = [4000, 10]

/** This node's part in a pair of voters: it claims the pairing, leaves it, and notices a diverged log. See ../pair/DESIGN.md. */
export class PairController {
  /** The arbiter that the settings ask for. Until this is set, a pairing keeps its arbiter. */
  wanted: (() => Arbiter | undefined) | undefined
  /** The arbiter that a pairing names. */
  named: (name: string) => Arbiter | undefined = () => undefined
  readonly #options: PairOptions
  readonly #sources: PairSources
  readonly #channel: PairChannel
  #contact: { atMs: number; role: 'leader' | 'follower' } | undefined
  #lastClaim: Claim | undefined
  #idleChecks = 0
  #awaitedIndex = 0
  #isClaiming = false
  #isLeaving = false
  readonly #overruled = Promise.withResolvers<NodeId>()

  constructor(options: PairOptions, sources: PairSources) {
    this.#options = options
    this.#sources = sources
    this.#channel = new PairChannel(options.links, () => {
      this.announce()
      sources.changed()
    })
  }

  /** Resolves to the partner if both servers continued alone, and this node has to give up its log. */
  get overruled(): Promise<NodeId> {
    return this.#overruled.promise
  }

  /** For the leader of so many members. A witness stays until a third member can vote. The router does not, since a fork would spread. */
  arbiter(memberCount: number): Arbiter | undefined {
    const log = this.#sources.log()
    if (log === undefined || log.featureLevel < siteLogLevel) return undefined
    if (this.wanted && memberCount <= 2) return this.wanted()
    const name = log.status.configuration.pairing?.arbiter
    return name === undefined || (name === routerArbiter && memberCount > 2) ? undefined : this.named(name)
  }

  /** Whether the node must not be given a vote. */
  isLeaving(id: NodeId): boolean {
    const notice = this.#channel.notices.get(id)
    return id === this.#options.links.self ? this.#isLeaving : Boolean(notice?.isLeaving || notice?.hasNoLog)
  }

  /** Set if the peer's log has diverged from this one. Nothing of that log may be accepted then. */
  divergence(peer: NodeId): 'wins' | 'loses' | undefined {
    const theirs = this.#channel.notices.get(peer)?.fork
    return theirs && compareForks(this.#sources.log()?.status.configuration.fork, theirs)
  }

  /** The peers whose logs have diverged, as `RaftChannel.refusals`. */
  get refusals(): [NodeId, string][] {
    const peers = [...this.#channel.notices.keys()].filter((peer) => this.divergence(peer))
    return peers.map((peer) => [peer, 'both servers continued alone: one of them has to join again'])
  }

  /** Call it in the turn in which the log opens, before Raft sends anything. */
  announce(): void {
    const configuration = this.#sources.log()?.status.configuration
    const hasNoLog = this.#sources.hasNoLog() || undefined
    this.#channel.announce({ fork: configuration?.fork, isLeaving: this.#isLeaving || undefined, hasNoLog })
    const winner = [...this.#channel.notices.keys()].find((peer) => this.divergence(peer) === 'loses')
    // Members that joined after the fork would hand the same log back.
    if (winner !== undefined && membersOf(configuration!).length <= 2) this.#overruled.resolve(winner)
  }

  /** Call it about once a second. Time is counted in calls, so that a stalled process concludes nothing. */
  check(): void {
    this.announce()
    const log = this.#sources.log()
    if (log === undefined || log.isStopped) return
    const { status } = log
    const { self } = this.#options.links
    const pairing = claimablePairing(status.configuration, self)
    if (pairing === undefined) return void this.#retire(status)
    const partner = votersOf(status.configuration).find((id) => id !== self)!
    const isDue = this.#isClaimDue(status, partner)
    this.#lastClaim = { pairing, claimant: self, partner, contactMs: this.#contact?.atMs }
    // A node that is stopping, or whose own disk hangs, would waste the only grant.
    if (isDue && !this.#isClaiming && !this.#isLeaving && status.stable === status.last.index)
      void this.#claim(log, this.#lastClaim)
  }

  /** During a graceful stop: resolves when the partner has the only vote, or cannot get it. */
  async leave(): Promise<void> {
    const log = this.#sources.log()
    if (log === undefined) return
    const { configuration } = log.status
    if (!configuration.pairing && !this.arbiter(membersOf(configuration).length)) return
    this.#isLeaving = true
    this.announce()
    const isPending = ({ configuration: now, leader, role }: RaftStatus): boolean =>
      leader !== null &&
      !votersOf(configuration).every((id) => this.isLeaving(id)) &&
      (role === 'leader' || isVoter(now, this.#options.links.self))
    for (let waitedMs = 0; waitedMs < leaveTimeoutMs && !log.isStopped && isPending(log.status); waitedMs += pollMs) {
      this.#sources.changed()
      await sleep(pollMs)
    }
  }

  #isClaimDue({ role, leader, commit, stable }: RaftStatus, partner: NodeId): boolean {
    // A partner whose disk hangs still responds to heartbeats.
    const isStuck = role === 'leader' && commit < this.#awaitedIndex
    if (!isStuck) this.#awaitedIndex = stable
    const atMs = this.#sources.heardMs(partner)
    if (leader !== null && atMs !== undefined) this.#contact = { atMs, role: role === 'leader' ? role : 'follower' }
    const isLed = leader !== null && role !== 'pre-candidate'
    this.#idleChecks = isLed && !isStuck ? 0 : this.#idleChecks + 1
    return this.#idleChecks >= claimAfterChecks[isStuck ? 'stuck' : (this.#contact?.role ?? 'started')]
  }

  async #claim(log: MemberLog, claim: Claim): Promise<void> {
    const { pairing, claimant, partner, contactMs } = claim
    const isGranted = await this.#ask(claim)
    const notice = this.#channel.notices.get(partner)
    const isRouter = pairing.arbiter === routerArbiter
    // A partner without a log responds to ARP, but would wait for this node forever. It may have
    // continued alone while this node was off, so the two must have met since.
    const isAwaited = notice?.hasNoLog && contactMs !== undefined
    const mayFork = (isGranted || isAwaited) && (notice?.fork?.pairing ?? 0) < pairing.id
    if (!(isRouter ? mayFork : isGranted)) return
    const fork = { pairing: pairing.id, by: claimant, wasLeader: this.#contact?.role === 'leader' }
    if (!log.takeOver(pairing, isRouter ? fork : undefined)) return
    this.#lastClaim = undefined
    this.announce()
    this.#options.logger.warn('continuing as the only voter, without the other server', { partner })
  }

  /** Uses up a pairing that ended without a takeover. Otherwise an older copy of the partner's disk could still claim it. */
  async #retire({ role, isChangingConfiguration }: RaftStatus): Promise<void> {
    this.#idleChecks = 0
    const claim = this.#lastClaim
    if (claim === undefined || role !== 'leader' || isChangingConfiguration) return
    this.#lastClaim = undefined
    await this.#ask(claim)
  }

  async #ask(claim: Claim): Promise<boolean> {
    this.#isClaiming = true
    const isGranted = await askArbiter(this.named(claim.pairing.arbiter), claim, this.#options.logger)
    this.#isClaiming = false
    return isGranted
  }
}
