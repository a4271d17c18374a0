import { type ClusterClock, firstOffsetMs, isAgreed, medianOffsetMs } from '../clock/cluster-clock.ts'
import type { Channel, LinkStatus, Links, PeerKey } from '../link/links.ts'
import type { NodeId } from '../raft/entry.ts'
import {
  decodeReportMessage,
  encodeReportMessage,
  type Report,
  type ReportedLink,
  type ReportResponse,
} from './report.ts'

export interface ReportsOptions {
  links: Links
  clock: ClusterClock
  /** What this node says of itself beside its links and its clock. */
  describe(): Pick<Report, 'featureLevel' | 'writeP99Ms' | 'isAlive'>
  /** How many vote. */
  voters(): number
  /** Called when a report or an answer came. */
  changed(): void
}

/** A report of a peer, and when it came (`clock.monotonicMs()`). */
export interface ReceivedReport extends Report {
  receivedMs: number
  /** `clock.jumps` when the peer compared its clock with this one. */
  comparedAt: number | undefined
}

/** A first stamp that is to be made when the clocks agree. */
interface FirstStamp extends PromiseWithResolvers<void> {
  timer: ReturnType<typeof setTimeout>
}

/** The clocks of members that were not heard for longer do not count. */
const freshMs = 60_000
/** An answer that took longer tells nothing about a clock. */
const maxAnswerMs = 2000
/** So long a new leader waits for the clocks of others before it stamps by those that it knows. */
const patienceMs = 3000
/** A leader that has not compared its clock yet does so within moments. */
const askAgainMs = 200

/**
 * Every node's report to the leader, whose answer tells it the time; and the reports that this node got while it led. On the
 * protocol `report` of the links.
 */
export class Reports {
  readonly #options: ReportsOptions
  readonly #channels = new Map<PeerKey, Channel>()
  readonly #received = new Map<PeerKey, ReceivedReport>()
  readonly #alive = new Map<PeerKey, number>()
  #leader: NodeId | null = null
  #number = 0
  #asked: { number: number; atMs: number } | undefined
  #aheadMs: number | undefined
  #isCompared = false
  /** Since when this leader answers. */
  #answeredSinceMs: number | undefined
  /** `clock.jumps` at the last answer to each peer. */
  readonly #answers = new Map<PeerKey, number>()
  #firstStamp: FirstStamp | undefined
  #again: ReturnType<typeof setTimeout> | undefined

  /** Before the links know any peer. */
  constructor(options: ReportsOptions) {
    this.#options = options
    options.links.serve({
      name: 'report',
      priority: 'control',
      opened: (channel) => {
        this.#channels.set(channel.peer, channel)
        if (channel.peer === this.#leader) this.send()
        return {
          received: (message) => this.#receive(channel, message),
          closed: () => {
            if (this.#channels.get(channel.peer) === channel) this.#channels.delete(channel.peer)
          },
        }
      },
    })
  }

  /** From now on this one is told. Reports to this node count anew when it begins to lead. */
  follow(leader: NodeId | null): void {
    if (leader === this.#leader) return
    this.#leader = leader
    this.#aheadMs = undefined
    this.#asked = undefined
    this.#answeredSinceMs = undefined
    this.#received.clear()
    this.#alive.clear()
    this.#answers.clear()
    this.#stamp()
    this.send()
  }

  /** Tells the leader; to be called every few seconds. */
  send(): void {
    const { links, clock, describe } = this.#options
    if (this.#leader === links.self) this.#agreeOnTime()
    const channel = this.#leader === null ? undefined : this.#channels.get(this.#leader)
    if (channel === undefined) return
    const number = ++this.#number
    const report = { ...describe(), aheadMs: this.#aheadMs, links: reportedLinks(links.status(), links.self) }
    this.#asked = { number, atMs: clock.monotonicMs() }
    channel.send(encodeReportMessage({ number, report }))
  }

  /**
   * At the leader: undefined when it may stamp; else resolves when it may. One wrong clock that stamps first
   * would set the cluster's time for as long as it is ahead.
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
    clearTimeout(this.#again)
    this.#stamp()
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

  /** The newest of each peer since this node leads. */
  get received(): ReadonlyMap<PeerKey, ReceivedReport> {
    return this.#received
  }

  /** Since this node leads: when each peer last said that what runs above its mesh works (`clock.monotonicMs()`). */
  get alive(): ReadonlyMap<PeerKey, number> {
    return this.#alive
  }

  /** This node's clock has been compared with others'. */
  get isCompared(): boolean {
    return this.#isCompared
  }

  #receive(channel: Channel, bytes: Uint8Array): void {
    const { clock } = this.#options
    const message = decodeReportMessage(bytes)
    if (message === undefined) return
    const { number } = message
    if ('answer' in message) {
      this.#answered(channel.peer, number, message.answer)
    } else if (this.#leader === this.#options.links.self) {
      const comparedAt = this.#answers.get(channel.peer)
      this.#answers.set(channel.peer, clock.jumps)
      this.#received.set(channel.peer, { ...message.report, receivedMs: clock.monotonicMs(), comparedAt })
      if (message.report.isAlive) this.#alive.set(channel.peer, clock.monotonicMs())
      this.#agreeOnTime()
      const answer = { machineMs: clock.machineMs(), clusterMs: clock.nowMs(), isAgreed: clock.isAnchored }
      channel.send(encodeReportMessage({ number, answer }))
      this.#options.changed()
    }
  }

  #answered(from: PeerKey, number: number, { machineMs, clusterMs, isAgreed }: ReportResponse): void {
    const { clock } = this.#options
    if (from !== this.#leader || number !== this.#asked?.number) return
    const tookMs = clock.monotonicMs() - this.#asked.atMs
    this.#asked = undefined
    if (tookMs > maxAnswerMs) return
    const isFirst = this.#aheadMs === undefined
    this.#aheadMs = clock.machineMs() - (machineMs + tookMs / 2)
    // The leader counts this clock from the next report on.
    if (isFirst) this.send()
    if (isAgreed === false) {
      clearTimeout(this.#again)
      this.#again = setTimeout(() => this.send(), askAgainMs)
      return
    }
    clock.offsetMs = clusterMs + tookMs / 2 - clock.machineMs()
    this.#isCompared = true
    this.#answeredSinceMs ??= clock.monotonicMs()
    // Before that it may not have compared its clock with others' yet.
    if (clock.monotonicMs() - this.#answeredSinceMs > patienceMs) clock.isAnchored = true
    this.#options.changed()
  }

  #agreeOnTime(): void {
    const { clock } = this.#options
    const nowMs = clock.monotonicMs()
    const { jumps } = clock
    const fresh = [...this.#received.values()].filter(
      ({ receivedMs, comparedAt }) => nowMs - receivedMs < freshMs && comparedAt === jumps,
    )
    const aheadMs = fresh.flatMap((report) => report.aheadMs ?? [])
    this.#isCompared ||= aheadMs.length > 0
    if (clock.isAnchored) {
      // This clock was just set: others say soon whether it is right now.
      if (aheadMs.length === 0 && nowMs - clock.jumpedMs < freshMs) return
      clock.offsetMs = medianOffsetMs(aheadMs, clock.offsetMs)
      return
    }
    clock.offsetMs = firstOffsetMs(aheadMs, clock.stampAheadMs)
    if (isAgreed(aheadMs, clock.offsetMs, Math.max(2, this.#options.voters()))) this.#anchor()
  }
}

/** Of a node's links as they are: those that are connected. */
export function reportedLinks(status: readonly LinkStatus[], self: PeerKey): ReportedLink[] {
  return status
    .filter(({ state, peer }) => state === 'connected' && peer !== self)
    .map(({ peer, way, rttMs }) => ({ peer, isDirect: way !== 'relayed', rttMs }))
}
