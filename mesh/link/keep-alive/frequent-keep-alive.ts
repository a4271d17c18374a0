import { type KeepAlive, minAnswerMs, onGrid, smoothedRttMs, stallMs } from './keep-alive.ts'

/** The choosing end pings at every multiple of this time. */
const pingEveryMs = 3000
/** The other end pings after this much silence, rounded up to a full second. */
const silenceMs = 3750
/** With unacknowledged data, this much silence is suspicious. */
const outstandingSilenceMs = 500
const reservePingMs = 15_000
const reserveDeadMs = 40_000

/** The keep-alive of local paths. It notices a dead path within seconds. */
export class FrequentKeepAlive implements KeepAlive {
  readonly isQuiet = false
  rttMs: number | undefined
  #heardAtMs: number
  #pingedAtMs: number
  #token = 0
  /** Set from a ping until any frame arrives. */
  #answerDueMs: number | undefined
  readonly #isChooser: boolean

  constructor(isChooser: boolean, nowMs: number) {
    this.#isChooser = isChooser
    this.#heardAtMs = nowMs
    this.#pingedAtMs = nowMs - pingEveryMs
  }

  begin(): void {
    this.#answerDueMs = undefined
  }

  heard(nowMs: number): void {
    this.#heardAtMs = nowMs
    this.#answerDueMs = undefined
  }

  answered(token: number, nowMs: number): boolean {
    if (token !== this.#token) return false
    this.rttMs = smoothedRttMs(this.rttMs, nowMs - this.#pingedAtMs)
    return true
  }

  ping(nowMs: number): number {
    this.#token = (this.#token + 1) >>> 0
    this.#pingedAtMs = nowMs
    this.#answerDueMs ??= nowMs + Math.max(minAnswerMs, 4 * (this.rttMs ?? 0))
    return this.#token
  }

  due(nowMs: number, isOutstanding: boolean): 'ping' | 'dead' | undefined {
    if (this.#answerDueMs !== undefined && nowMs >= this.#answerDueMs) {
      if (nowMs - this.#answerDueMs < stallMs) return 'dead'
      this.#answerDueMs = nowMs + stallMs
    }
    return nowMs >= this.#pingAtMs(isOutstanding) ? 'ping' : undefined
  }

  deadlineMs(isOutstanding: boolean): number {
    return this.#answerDueMs ?? this.#pingAtMs(isOutstanding)
  }

  dueInReserve(nowMs: number): 'ping' | 'dead' | undefined {
    if (nowMs >= this.#heardAtMs + reserveDeadMs) return 'dead'
    return nowMs >= this.reserveDeadlineMs() ? 'ping' : undefined
  }

  reserveDeadlineMs(): number {
    const deadAtMs = this.#heardAtMs + reserveDeadMs
    if (!this.#isChooser) return deadAtMs
    return Math.min(Math.max(this.#heardAtMs, this.#pingedAtMs) + reservePingMs, deadAtMs)
  }

  #pingAtMs(isOutstanding: boolean): number {
    if (this.#answerDueMs !== undefined) return Number.POSITIVE_INFINITY
    const silentMs = isOutstanding ? this.#heardAtMs + outstandingSilenceMs : onGrid(this.#heardAtMs + silenceMs, 1000)
    // A stalled peer whose connection stays open is pinged no faster than this.
    const earliestMs = this.#pingedAtMs + outstandingSilenceMs
    const dueMs = this.#isChooser ? Math.min(onGrid(earliestMs, pingEveryMs), silentMs) : silentMs
    return Math.max(dueMs, earliestMs)
  }
}
