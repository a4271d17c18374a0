import { type ClusterClock, firstOffsetMs, isAgreed, medianOffsetMs } from '../clock/cluster-clock.ts'
import type { LinkStatus, Links, PeerKey } from '../link/links.ts'
import type { Leadership } from '../raft/effects.ts'
import type { Router } from '../route/router.ts'
import type { Report, ReportedLink, ReportMessage } from './report.ts'
import { ReportChannel } from './report-channel.ts'
import { clockToleranceMs, patienceMs, Reporter, refreshMs } from './reporter.ts'

export interface ReportsOptions {
  links: Links
  router: Router
  clock: ClusterClock
  /** This node's report, without its clock. */
  describe(): Report
  /** The facts of a report that the leader must learn of promptly, as text. */
  essence(report: Report): string
  /** `clock.monotonicMs()` at the peer's last Raft message. */
  heardMs(peer: PeerKey): number | undefined
  /** The number of voters. */
  voters(): number
  /** Called when a report or a response has arrived. */
  changed(): void
}

/** A report of a peer, and when it came (`clock.monotonicMs()`). */
export interface ReceivedReport extends Report {
  receivedMs: number
  /** `clock.jumps` when the peer compared its clock with this one. */
  comparedAt: number | undefined
}

/** The first timestamp of a leader, which waits until the clocks agree. */
interface FirstStamp extends PromiseWithResolvers<void> {
  timer: ReturnType<typeof setTimeout>
}

/** The clocks of members that were not heard for longer do not count. */
const freshMs = 60_000

/** On the leader, the reports of all nodes and the cluster time that follows from them. Elsewhere, this node's `Reporter`. */
export class Reports {
  readonly #options: ReportsOptions
  readonly #channel: ReportChannel
  readonly #reporter: Reporter
  readonly #received = new Map<PeerKey, ReceivedReport>()
  /** When each peer was last known to work, up to its latest report. */
  readonly #aliveMs = new Map<PeerKey, number>()
  /** This node's clock at its last response to each peer. */
  readonly #answers = new Map<PeerKey, { jumps: number; offsetMs: number; isVoid?: boolean }>()
  #leadership: Pick<Leadership, 'leader' | 'term'> = { leader: null, term: 0 }
  #isCompared = false
  #firstStamp: FirstStamp | undefined

  /** Before the links know any peer. */
  constructor(options: ReportsOptions) {
    this.#options = options
    this.#channel = new ReportChannel({
      ...options,
      received: (from, message) => this.#receive(from, message),
      opened: (peer) => {
        if (peer === this.#leadership.leader && !this.#reporter.isCompared) this.#reporter.compareAgain()
      },
    })
    this.#reporter = new Reporter({
      ...options,
      roundTripMs: () => options.router.table.offer?.rttMs ?? 0,
      send: (leader, message) => this.#channel.send(leader, message),
    })
  }

  /** A leader knows nothing at the start of its term, so all nodes report again. */
  follow({ leader, term }: Leadership): void {
    if (leader === this.#leadership.leader && term === this.#leadership.term) return
    this.#leadership = { leader, term }
    this.#received.clear()
    this.#aliveMs.clear()
    this.#answers.clear()
    this.#stamp()
    this.#reporter.follow(this.#leads ? undefined : (leader ?? undefined))
    if (this.#leads) this.#agreeOnTime()
  }

  /** To be called every few seconds. */
  check(): void {
    const { clock } = this.#options
    this.#reporter.check()
    if (!this.#leads) return
    this.#agreeOnTime()
    for (const [peer, { jumps, offsetMs, isVoid }] of this.#answers) {
      const isOutdated = isVoid || jumps !== clock.jumps || Math.abs(offsetMs - clock.offsetMs) > clockToleranceMs
      if (isOutdated && this.#received.has(peer) && this.#isFresh(peer)) {
        this.#channel.send(peer, { number: 0, compareAgain: true })
      }
    }
  }

  /** On the leader, after cluster time was set back: each peer still adds the old difference to its clock. */
  voidAnswers(): void {
    for (const answer of this.#answers.values()) answer.isVoid = true
    this.check()
  }

  /**
   * On the leader: undefined if it may stamp entries, or else a promise that resolves when it may. A wrong clock that
   * stamps first would set the cluster's time for as long as it is ahead.
   */
  agreedOnTime(): Promise<void> | undefined {
    const { clock } = this.#options
    if (this.#options.voters() < 2) clock.isAnchored = true
    if (clock.isAnchored) return undefined
    this.#firstStamp ??= {
      ...Promise.withResolvers<void>(),
      timer: setTimeout(() => this.#anchor(), patienceMs),
    }
    const { promise } = this.#firstStamp
    this.#agreeOnTime()
    return promise
  }

  close(): void {
    this.#reporter.close()
    this.#stamp()
  }

  /** The latest report of each peer in this term. */
  get received(): ReadonlyMap<PeerKey, ReceivedReport> {
    return this.#received
  }

  /** When each peer was last known to work in this term (`clock.monotonicMs()`). */
  get alive(): ReadonlyMap<PeerKey, number> {
    for (const [peer, { isAlive }] of this.#received) if (isAlive) this.#aliveMs.set(peer, this.#confirmedMs(peer))
    return this.#aliveMs
  }

  /** One peer's entry of `alive`. */
  aliveMs(peer: PeerKey): number | undefined {
    return this.#received.get(peer)?.isAlive ? this.#confirmedMs(peer) : this.#aliveMs.get(peer)
  }

  /** This node's clock has been compared with others. */
  get isCompared(): boolean {
    return this.#isCompared || this.#reporter.isCompared
  }

  get #leads(): boolean {
    return this.#leadership.leader === this.#options.links.self
  }

  /**
   * When the peer's report was last known to be true. A peer reports every change, so it confirms its report with each Raft message,
   * unless its regular report is overdue.
   */
  #confirmedMs(peer: PeerKey): number {
    const { receivedMs } = this.#received.get(peer)!
    const heardMs = this.#options.heardMs(peer) ?? 0
    return Math.max(receivedMs, Math.min(heardMs, receivedMs + 2 * refreshMs))
  }

  #isFresh(peer: PeerKey): boolean {
    return this.#options.clock.monotonicMs() - this.#confirmedMs(peer) < freshMs
  }

  #anchor(): void {
    this.#options.clock.isAnchored = true
    this.#stamp()
  }

  #stamp(): void {
    clearTimeout(this.#firstStamp?.timer)
    this.#firstStamp?.resolve()
    this.#firstStamp = undefined
  }

  #receive(peer: PeerKey, message: ReportMessage): void {
    const { clock } = this.#options
    const { number } = message
    if ('answer' in message) this.#reporter.answered(peer, number, message.answer)
    else if ('compareAgain' in message) this.#reporter.compareAgain()
    else if (this.#leads) {
      if (this.#received.get(peer)?.isAlive) this.#aliveMs.set(peer, this.#confirmedMs(peer))
      const comparedAt = this.#answers.get(peer)?.jumps
      this.#received.set(peer, { ...message.report, receivedMs: clock.monotonicMs(), comparedAt })
      this.#agreeOnTime()
      this.#answers.set(peer, { jumps: clock.jumps, offsetMs: clock.offsetMs })
      const [machineMs, clusterMs] = [Math.round(clock.machineMs()), Math.round(clock.nowMs())]
      this.#channel.send(peer, { number, answer: { machineMs, clusterMs, isAgreed: clock.isAnchored } })
      this.#options.changed()
    }
  }

  #agreeOnTime(): void {
    const { clock } = this.#options
    const { jumps } = clock
    const fresh = [...this.#received].filter(([peer, { comparedAt }]) => comparedAt === jumps && this.#isFresh(peer))
    const aheadMs = fresh.flatMap(([, report]) => report.aheadMs ?? [])
    this.#isCompared ||= aheadMs.length > 0
    if (clock.isAnchored) {
      // This clock was just set. Others will soon say whether it is right.
      if (aheadMs.length === 0 && clock.monotonicMs() - clock.jumpedMs < freshMs) return
      clock.offsetMs = medianOffsetMs(aheadMs, clock.offsetMs)
      return
    }
    clock.offsetMs = firstOffsetMs(aheadMs, clock.stampAheadMs)
    if (isAgreed(aheadMs, clock.offsetMs, Math.max(2, this.#options.voters()))) this.#anchor()
  }
}

/** The links of a node that have a connection. */
export function reportedLinks(status: readonly LinkStatus[], self: PeerKey): ReportedLink[] {
  return status
    .filter(({ state, isIdle, peer }) => state === 'connected' && !isIdle && peer !== self)
    .map(({ peer, way, rttMs }) => ({ peer, isDirect: way !== 'relayed', rttMs: rttMs && Math.round(rttMs * 10) / 10 }))
}
