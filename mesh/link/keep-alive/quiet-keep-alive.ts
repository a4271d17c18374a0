import { type Delivery, type Due, type KeepAlive, minAnswerMs, onGrid, smoothedRttMs, stallMs } from './keep-alive.ts'

/** The choosing end pings after 22 to 24 s of silence, which keeps a NAT mapping that expires after 30 s. */
const chooserSilenceMs = 22_000
const chooserGridMs = 2000
const otherSilenceMs = 26_000
/** Unconfirmed data is suspicious after this time plus two round trips. */
const suspiciousMs = 500
/** The time for a pong covers three retransmissions on a slow path. Nothing waits for a routine ping, so it gets twice that. */
const answerRoundTrips = 8
const minRoutineAnswerMs = 5000
/** Packets that arrive without a frame extend the time for a pong up to this limit. */
const maxAnswerMs = 30_000
const assumedRttMs = 600
/** Data that is sent within this time after a request is taken for the response. */
const responseWithinMs = 5000
const reserveDeadMs = 60_000
/** A real ping follows this many beacons. UDX's acknowledgements are not authenticated, and give the other end no round-trip time. */
const maxBeacons = 7

const never = Number.POSITIVE_INFINITY

/**
 * The keep-alive of metered paths. It pings after long silence, or when data was sent and nothing confirms its arrival.
 * UDX confirms data by its own acknowledgements. On other transports only a response does, so a response itself is not
 * watched: if it is lost, the end that sent the request notices. On UDX most routine pings are replaced by beacons, which
 * take two packets instead of three.
 */
export class QuietKeepAlive implements KeepAlive {
  readonly isQuiet = true
  rttMs: number | undefined
  readonly #isChooser: boolean
  #heardAtMs: number
  #pingedAtMs: number
  #token = 0
  /** Set from a ping until any frame arrives. */
  #answer: { dueMs: number; isRoutine: boolean; isForBeacon?: boolean } | undefined
  /** Beacons since the last ping. */
  #beacons = 0
  /** While data is unconfirmed: when it was sent, or the last sign of life since. */
  #unconfirmedSinceMs: number | undefined
  #receivedPackets = 0
  /** When the peer sent data that is not a response and has no response yet. */
  #requestedAtMs = -never
  #respondedAtMs = -never

  constructor(isChooser: boolean, nowMs: number) {
    this.#isChooser = isChooser
    this.#heardAtMs = nowMs
    this.#pingedAtMs = nowMs
  }

  begin(): void {
    this.#answer = undefined
  }

  heard(nowMs: number): void {
    this.#heardAtMs = nowMs
    this.#answer = undefined
    if (this.#unconfirmedSinceMs !== undefined) this.#unconfirmedSinceMs = nowMs
  }

  receivedData(nowMs: number): void {
    if (this.#unconfirmedSinceMs === undefined) this.#requestedAtMs = nowMs
  }

  sentData(nowMs: number, isWatched: boolean): void {
    if (nowMs - this.#requestedAtMs < responseWithinMs) this.#respondedAtMs = nowMs
    this.#requestedAtMs = -never
    if (isWatched || nowMs !== this.#respondedAtMs) this.#unconfirmedSinceMs ??= nowMs
  }

  ping(nowMs: number, isRoutine = false): number {
    this.#token = (this.#token + 1) >>> 0
    this.#pingedAtMs = nowMs
    this.#beacons = 0
    const dueMs = Math.min(nowMs + this.#answerMs(isRoutine), this.#answer?.dueMs ?? never)
    this.#answer = { dueMs, isRoutine }
    return this.#token
  }

  answered(token: number, nowMs: number): boolean {
    if (token !== this.#token) return false
    this.rttMs = smoothedRttMs(this.rttMs, nowMs - this.#pingedAtMs)
    return true
  }

  due(nowMs: number, isOutstanding: boolean, delivery?: Delivery): Due | undefined {
    if (delivery !== undefined) this.#observe(delivery, nowMs)
    if (!isOutstanding || delivery?.isComplete) this.#unconfirmedSinceMs = undefined
    const answer = this.#answer
    if (answer !== undefined && nowMs >= answer.dueMs) {
      if (nowMs - answer.dueMs < stallMs) return 'dead'
      answer.dueMs = nowMs + stallMs
    }
    if (nowMs >= this.#suspiciousAtMs()) return 'ping'
    if (answer !== undefined || nowMs < this.#routineAtMs()) return undefined
    if (!this.#isChooser || !delivery?.isComplete || this.#beacons >= maxBeacons) return 'routine ping'
    this.#beacons++
    this.#pingedAtMs = nowMs
    this.#answer = { dueMs: nowMs + this.#answerMs(true), isRoutine: true, isForBeacon: true }
    return 'beacon'
  }

  deadlineMs(): number {
    return Math.min(this.#suspiciousAtMs(), this.#answer?.dueMs ?? this.#routineAtMs())
  }

  dueInReserve(nowMs: number): 'ping' | 'dead' | undefined {
    if (nowMs >= this.#heardAtMs + reserveDeadMs) return 'dead'
    return nowMs >= this.reserveDeadlineMs() ? 'ping' : undefined
  }

  reserveDeadlineMs(): number {
    const isPingDue = this.#isChooser && this.#answer === undefined
    return isPingDue ? this.#routineAtMs() : this.#heardAtMs + reserveDeadMs
  }

  /** Arriving packets show that the path is alive, even while a lost packet holds up the frames behind it. */
  #observe({ isComplete, receivedPackets, rttMs }: Delivery, nowMs: number): void {
    if (rttMs > 0) this.rttMs = rttMs
    if (receivedPackets === this.#receivedPackets) return
    this.#receivedPackets = receivedPackets
    if (this.#unconfirmedSinceMs !== undefined) this.#unconfirmedSinceMs = nowMs
    if (this.#answer?.isForBeacon) {
      // The acknowledgement is noticed late, so its time is estimated. If the packet was something else, a ping is due now.
      if (isComplete) this.#heardAtMs = this.#pingedAtMs + 1
      this.#answer = undefined
    }
    if (this.#answer === undefined) return
    const extendedMs = Math.min(nowMs + this.#answerMs(false), this.#pingedAtMs + maxAnswerMs)
    this.#answer.dueMs = Math.max(this.#answer.dueMs, extendedMs)
  }

  #answerMs(isRoutine: boolean): number {
    const roundTripsMs = answerRoundTrips * (this.rttMs ?? assumedRttMs)
    return isRoutine ? Math.max(minRoutineAnswerMs, 2 * roundTripsMs) : Math.max(minAnswerMs, roundTripsMs)
  }

  #suspiciousAtMs(): number {
    if (this.#unconfirmedSinceMs === undefined || this.#answer?.isRoutine === false) return never
    return this.#unconfirmedSinceMs + suspiciousMs + 2 * (this.rttMs ?? assumedRttMs)
  }

  #routineAtMs(): number {
    if (this.#isChooser) return onGrid(this.#heardAtMs + chooserSilenceMs, chooserGridMs)
    return onGrid(this.#heardAtMs + otherSilenceMs, 1000)
  }
}
