import { backoffMs } from '../../clock/backoff.ts'

/** Assumed of every path. */
export const baseMtuBytes = 1200
/** The IP packet sizes to try, largest first: Ethernet, PPPoE and common tunnels. Peers read at most 2,048 bytes. */
export const mtuSizes: readonly number[] = [
  1500, 1492, 1480, 1460, 1440, 1420, 1400, 1380, 1360, 1340, 1320, 1300, 1280,
]

/** A search costs 3 to 40 kB, so a stream starts one only after it has sent this much in full packets. */
const searchAfterBytes = 32 * 1024
const raiseAfterMs = 60_000
/** A large packet that nothing has confirmed is followed by a probe after this time, or after three round trips. */
const confirmAfterMs = 500
/** Separates the rounds, so that one burst of loss does not spoil all. It also lets a reordered response arrive. */
const roundGapMs = 80
const maxRounds = { search: 4, confirm: 3, raise: 1 }
/** The wait for a round's marker. udx-native never responds. */
const silence = { firstMs: 1000, maxMs: 600_000 }
const never = Number.POSITIVE_INFINITY

/** One probe for each size, and then a small marker. */
export interface ProbeRound {
  id: number
  sizes: readonly number[]
}

interface Task {
  kind: keyof typeof maxRounds
  /** Rounds whose marker was answered. */
  rounds: number
  /** The largest size that was answered. */
  bestBytes: number
}

/**
 * Path MTU discovery with probe packets, as in RFC 8899, for all traffic on a path. ICMP errors are ignored, so a firewall
 * that drops them does no harm. A round counts only if its marker is answered, so an outage is not taken for a narrow
 * path. Nothing is probed unless large packets are sent. Pure.
 */
export class PathMtu {
  /** The largest IP packet that is known to pass. */
  bytes = baseMtuBytes
  /** False until a search has finished, and again from a failed confirmation until the next one has. */
  isKnown = false
  /** When `advance` has something to do. */
  deadlineMs = never
  #task: Task | undefined
  #round: { id: number; isAnswered: boolean } | undefined
  #roundId = 0
  #silentRounds = 0
  #unconfirmedBytes = 0
  #bytesSinceSearch = 0
  #raiseAtMs = never

  /** An IP packet of this size was sent. `isUrgent` starts the first search at once. */
  sent(sizeBytes: number, nowMs: number, rttMs: number, isUrgent = false): void {
    if (sizeBytes < baseMtuBytes) return
    this.#bytesSinceSearch += sizeBytes
    if (this.#task !== undefined) return
    const isWorthwhile = this.#bytesSinceSearch >= searchAfterBytes
    if (!this.isKnown) {
      if (isUrgent || isWorthwhile) this.#begin('search', nowMs)
    } else if (isWorthwhile && nowMs >= this.#raiseAtMs) this.#begin('raise', nowMs)
    else if (sizeBytes > baseMtuBytes) {
      this.#unconfirmedBytes = Math.max(this.#unconfirmedBytes, Math.min(sizeBytes, this.bytes))
      this.deadlineMs = Math.min(this.deadlineMs, nowMs + Math.max(confirmAfterMs, 3 * rttMs))
    }
  }

  /** An IP packet of this size has arrived in one piece, which saves a probe. */
  delivered(sizeBytes: number): void {
    if (this.#task !== undefined || sizeBytes < this.#unconfirmedBytes) return
    this.#unconfirmedBytes = 0
    this.deadlineMs = never
  }

  /** The response to a probe. The size of a marker is 0. */
  answered(id: number, sizeBytes: number, nowMs: number): void {
    const [task, round] = [this.#task, this.#round]
    if (task === undefined || round?.id !== id) return
    if (mtuSizes.includes(sizeBytes)) {
      task.bestBytes = Math.max(task.bestBytes, sizeBytes)
      this.bytes = Math.max(this.bytes, sizeBytes)
    } else if (!round.isAnswered) {
      round.isAnswered = true
      this.deadlineMs = task.bestBytes === mtuSizes[0] ? nowMs : nowMs + roundGapMs
    }
  }

  /** The peer's probe has arrived. The smallest size is part of a search, so this direction may have shrunk too. */
  probed(sizeBytes: number, nowMs: number): void {
    const isSuspect = sizeBytes === mtuSizes.at(-1) && this.bytes > sizeBytes
    if (isSuspect && this.isKnown && this.#task === undefined) this.#begin('confirm', nowMs)
  }

  /** Returns the probes to send now. */
  advance(nowMs: number, rttMs: number): ProbeRound | undefined {
    if (nowMs < this.deadlineMs) return undefined
    if (this.#task === undefined) this.#begin('confirm', nowMs)
    else if (this.#round?.isAnswered) this.#conclude(this.#task, nowMs)
    else if (this.#round !== undefined) this.#giveUp()
    if (this.#task === undefined) return undefined
    this.#roundId = (this.#roundId + 1) & 255
    this.#round = { id: this.#roundId, isAnswered: false }
    this.deadlineMs = nowMs + 4 * rttMs + backoffMs(silence, this.#silentRounds + 1)
    return { id: this.#roundId, sizes: this.#sizesOf(this.#task) }
  }

  /** Nothing is known about a new path. */
  reset(): void {
    this.#end()
    this.bytes = baseMtuBytes
    this.isKnown = false
    this.#silentRounds = 0
  }

  #begin(kind: Task['kind'], nowMs: number): void {
    this.#task = { kind, rounds: 0, bestBytes: 0 }
    this.#round = undefined
    this.deadlineMs = nowMs
  }

  #end(): void {
    this.#task = undefined
    this.#round = undefined
    this.#unconfirmedBytes = 0
    this.deadlineMs = never
  }

  /** The next large packet starts again. */
  #giveUp(): void {
    if (!this.isKnown) this.#silentRounds++
    this.#end()
  }

  #sizesOf({ kind, rounds }: Task): readonly number[] {
    const larger = mtuSizes.filter((size) => size > this.bytes)
    if (kind === 'confirm') return [this.bytes]
    if (kind === 'raise') return larger.slice(-1)
    return rounds === 0 ? larger.slice(0, 2) : larger
  }

  #conclude(task: Task, nowMs: number): void {
    this.#silentRounds = 0
    const isMet = task.kind === 'search' ? this.bytes === mtuSizes[0] : task.bestBytes >= this.bytes
    if (!isMet && ++task.rounds < maxRounds[task.kind]) return
    this.#end()
    if (task.kind === 'confirm') {
      if (isMet) return
      this.reset()
      this.#begin('search', nowMs)
    } else if (task.kind === 'raise' && isMet && this.bytes !== mtuSizes[0]) this.#begin('search', nowMs)
    else {
      this.isKnown = true
      this.#bytesSinceSearch = 0
      this.#raiseAtMs = this.bytes === mtuSizes[0] ? never : nowMs + raiseAfterMs
    }
  }
}
