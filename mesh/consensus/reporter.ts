import type { ClusterClock } from '../clock/cluster-clock.ts'
import type { NodeId } from '../raft/entry.ts'
import type { Report, ReportMessage, ReportResponse } from './report.ts'

interface ReporterOptions {
  clock: ClusterClock
  /** Returns false if there is no way to the leader. */
  send(leader: NodeId, message: ReportMessage): boolean
  /** The usual round-trip time to the leader. */
  roundTripMs(): number
  /** This node's report, without its clock. */
  describe(): Report
  /** The facts of a report that the leader must learn of promptly, as text. */
  essence(report: Report): string
  /** Called when the clock has been compared. */
  changed(): void
}

/** A report is repeated this often when nothing changes. A clock drifts by some tens of milliseconds meanwhile. */
export const refreshMs = 600_000
/** A new leader waits this long for the clocks of others. Then it stamps by those that it knows. */
export const patienceMs = 3000
/** A response that is this much later than a round trip says nothing about the clock, and the comparison is tried again after `slowRetryMs`. */
const [maxResponseMs, slowRetryMs] = [2000, 60_000]
/** A report without a response is sent again after this long, at the next `check`. */
const resendMs = 4000
/** A leader that has not compared its clock yet does so within moments. */
const askAgainMs = 200
/** A smaller change of the clock difference is not reported at once. */
export const clockToleranceMs = 500

/** Reports this node to the leader when something has changed, and takes cluster time from the response. */
export class Reporter {
  /** This node's clock has been compared with the leader's. */
  isCompared = false
  readonly #options: ReporterOptions
  #leader: NodeId | undefined
  #number = 0
  #sent: { number: number; atMs: number; essence: string; aheadMs: number | undefined } | undefined
  #dueMs = 0
  #aheadMs: number | undefined
  #jumps = 0
  /** When this leader first gave an agreed time. */
  #answeredSinceMs: number | undefined
  #again: ReturnType<typeof setTimeout> | undefined

  constructor(options: ReporterOptions) {
    this.#options = options
  }

  /** Called for each new leader or term. Undefined if there is no leader, or this node is the leader. */
  follow(leader: NodeId | undefined): void {
    this.#leader = leader
    this.#answeredSinceMs = undefined
    this.compareAgain()
  }

  /** Forgets the clock difference and measures it again. */
  compareAgain(): void {
    this.#aheadMs = undefined
    this.#sent = undefined
    this.#send()
  }

  /** Sends a report if one is due or something has changed. To be called every few seconds. */
  check(): void {
    const { clock, describe, essence } = this.#options
    if (this.#leader === undefined) return
    if (clock.jumps !== this.#jumps) this.compareAgain()
    else if (clock.monotonicMs() >= this.#dueMs || essence(describe()) !== this.#sent?.essence) this.#send()
  }

  answered(from: NodeId, number: number, { machineMs, clusterMs, isAgreed }: ReportResponse): void {
    const { clock } = this.#options
    const sent = this.#sent
    if (from !== this.#leader || number !== sent?.number) return
    const nowMs = clock.monotonicMs()
    const tookMs = nowMs - sent.atMs
    const isSlow = tookMs > maxResponseMs + this.#options.roundTripMs()
    this.#dueMs = nowMs + (isSlow ? slowRetryMs : refreshMs)
    if (isSlow) return
    this.#aheadMs = clock.machineMs() - (machineMs + tookMs / 2)
    if (sent.aheadMs === undefined || Math.abs(sent.aheadMs - this.#aheadMs) > clockToleranceMs + tookMs) this.#send()
    if (!isAgreed) {
      clearTimeout(this.#again)
      this.#again = setTimeout(() => this.#send(), askAgainMs)
      return
    }
    clock.offsetMs = clusterMs + tookMs / 2 - clock.machineMs()
    this.isCompared = true
    this.#answeredSinceMs ??= nowMs
    // Before that, the leader may not have compared its clock with others yet.
    if (nowMs - this.#answeredSinceMs > patienceMs) clock.isAnchored = true
    else if (!clock.isAnchored) this.#dueMs = Math.min(this.#dueMs, nowMs + patienceMs)
    this.#options.changed()
  }

  close(): void {
    clearTimeout(this.#again)
  }

  #send(): void {
    const { clock, describe, essence, send } = this.#options
    if (this.#leader === undefined) return
    this.#jumps = clock.jumps
    const number = ++this.#number
    const aheadMs = this.#aheadMs === undefined ? undefined : Math.round(this.#aheadMs)
    const report = { ...describe(), aheadMs }
    const atMs = clock.monotonicMs()
    this.#sent = { number, atMs, essence: essence(report), aheadMs }
    this.#dueMs = send(this.#leader, { number, report }) ? atMs + resendMs + this.#options.roundTripMs() : atMs
  }
}
