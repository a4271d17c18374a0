import { setTimeout as sleep } from 'node:timers/promises'
import { claimCheckMs } from '../clock/mesh-timing.ts'
import type { Links } from '../link/links.ts'
import type { MemberLog } from '../log/member-log.ts'
import type { Logger } from '../logger/logger.ts'
import { type Arbiter, askArbiter, type Claim, routerArbiter } from '../pair/arbiter.ts'
import { Claimant } from '../pair/claimant.ts'
import { compareForks } from '../pair/fork.ts'
import { claimablePairing, isVoter, membersOf, votersOf } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import type { RaftStatus } from '../raft/raft.ts'
import { PairChannel } from './pair-channel.ts'

interface PairOptions {
  links: Links
  logger: Logger
  /** The arbiter that a pairing names. */
  arbiterNamed?(name: string): Arbiter | undefined
}

/** The state of a site log that has two servers. It counts only if they are also the two voters, and failover works without it. */
export interface SitePair {
  partner: NodeId
  /** This server claims first. */
  isPreferred: boolean | undefined
  /** Both servers are stopping, so neither hands its vote over or claims. */
  keepsPairing: boolean
}

interface PairSources {
  log(): MemberLog | undefined
  hasNoLog(): boolean
  heardMs(id: NodeId): number | undefined
  /** The voters may have to change. */
  changed(): void
}

/** After a start the link needs time: the partner may know that this disk is an older copy. */
const leastWaitsMs = { stuck: 5000, started: 15_000 }
const [leaveTimeoutMs, pollMs] = [4000, 10]

/** This node's part in a pair of voters: it claims the pairing, leaves it, and notices a diverged log. See ../pair/DESIGN.md. */
export class PairController {
  readonly #options: PairOptions
  readonly #sources: PairSources
  readonly #channel: PairChannel
  readonly #claimant: Claimant
  #isLeaving = false
  #settings: { arbiter: Arbiter | undefined } | undefined
  #site: SitePair | undefined
  readonly #overruled = Promise.withResolvers<NodeId>()

  constructor(options: PairOptions, sources: PairSources) {
    this.#options = options
    this.#sources = sources
    this.#claimant = new Claimant(options.links.self, leastWaitsMs)
    this.#channel = new PairChannel(options.links, () => {
      this.announce()
      sources.changed()
    })
  }

  /** Resolves to the partner if both servers continued alone, and this node has to give up its log. */
  get overruled(): Promise<NodeId> {
    return this.#overruled.promise
  }

  /** The arbiter that the settings ask for. Until the first call, a pairing keeps its arbiter. */
  setArbiter(arbiter: Arbiter | undefined): void {
    this.#settings = { arbiter }
  }

  setSitePair(site: SitePair | undefined): void {
    this.#site = site
  }

  named(name: string): Arbiter | undefined {
    return this.#options.arbiterNamed?.(name)
  }

  /** For the leader of so many members. A witness stays until a third member can vote. The router does not, since a fork would spread. */
  arbiter(memberCount: number): Arbiter | undefined {
    const log = this.#sources.log()
    if (log === undefined) return undefined
    if (this.#settings && memberCount <= 2) return this.#settings.arbiter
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
    const partner =
      claimablePairing(status.configuration, self) && votersOf(status.configuration).find((id) => id !== self)
    const heardMs = partner === undefined ? undefined : this.#sources.heardMs(partner)
    if (heardMs !== undefined) this.#claimant.heardPartner(status, heardMs)
    const { takeOver, retire } = this.#claimant.check({
      status,
      elapsedMs: claimCheckMs,
      isLeaving: this.#isLeaving || this.#keepsPairing(status),
      isPreferredTo: (other) => (other === this.#site?.partner ? this.#site.isPreferred : undefined),
    })
    if (takeOver) void this.#claim(log, takeOver)
    if (retire) void this.#ask(retire)
  }

  /** During a graceful stop: resolves when the partner has the only vote, or cannot get it. */
  async leave(): Promise<void> {
    const log = this.#sources.log()
    if (log === undefined || this.#keepsPairing(log.status)) return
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

  /** The router grants nothing after a boot. */
  #keepsPairing({ configuration: { voters, pairing } }: RaftStatus): boolean {
    if (!this.#site?.keepsPairing || !voters.includes(this.#site.partner)) return false
    return pairing !== undefined && pairing.arbiter !== routerArbiter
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
    const fork = isRouter ? { pairing: pairing.id, by: claimant, wasLeader: this.#claimant.wasLeader } : undefined
    const hasTakenOver = Boolean(isRouter ? mayFork : isGranted) && log.takeOver(pairing, fork)
    this.#claimant.answered(hasTakenOver)
    if (!hasTakenOver) return
    this.announce()
    this.#options.logger.warn('continuing as the only voter, without the other server', { partner })
  }

  #ask(claim: Claim): Promise<boolean> {
    return askArbiter(this.named(claim.pairing.arbiter), claim, this.#options.logger)
  }
}
