import type { Role } from '../../../../mesh/link/links.ts'
import {
  bootMs,
  maxGapMs,
  maxUnwitnessedMs,
  reportRounds,
  roundMs,
  silentRounds,
  slowRoundMs,
} from '../../../control/object/failover-timing.ts'

/** The outcome of one round of ARP or neighbour discovery for a neighbour whose link is down. */
export interface ProbeResult {
  name: string
  /** Its host responded, so at most its agent is down. */
  hasResponded: boolean
  /** Another device on the same interface responded, so this node's own cable works. */
  hasWitness: boolean
}

/** A period in which this node listened, and no frame came from a neighbour. */
export interface Silence {
  fromMs: number
  toMs: number
}

const unwitnessedRounds = 30
/** From the last contact with a neighbour to the first round: a heartbeat, the link's timeout, and slack. */
const firstRoundMs = 15_000

interface Suspicion {
  rounds: number
  countedMs: number
  roundsWithoutWitness: number
}

/** Decides which neighbours this node reports as silent. Pure: the caller probes, and passes the time. */
export class NeighbourWatch {
  #roundMs = 0
  #suspicions = new Map<string, Suspicion>()
  readonly #probedSinceMs = new Map<string, number>()
  /** For each probed neighbour, the latest period in which a witness responded without a gap. */
  readonly #witnessed = new Map<string, { fromMs: number; toMs: number }>()
  /** For each probed neighbour, the first round since which only witnesses have responded. */
  readonly #quietSince = new Map<string, number | 'responds'>()

  /** @param role of the watched neighbours */
  constructor(readonly role: Role = 'peer') {}

  /**
   * Returns the time until the next round, or undefined if no link is down.
   * @param results one for each neighbour whose link is down
   * @param uptimeMs since the host booted, not since the agent started
   */
  round(results: readonly ProbeResult[], nowMs: number, uptimeMs: number): number | undefined {
    this.#roundMs = nowMs
    const { silent } = this
    const before = this.#suspicions
    this.#suspicions = new Map()
    for (const { name, hasResponded, hasWitness } of results) {
      if (!this.#probedSinceMs.has(name)) this.#probedSinceMs.set(name, nowMs)
      const period = this.#witnessed.get(name)
      const fromMs = period && nowMs - period.toMs <= maxUnwitnessedMs ? period.fromMs : nowMs
      if (hasWitness) this.#witnessed.set(name, { fromMs, toMs: nowMs })
      if (hasResponded) this.#quietSince.set(name, 'responds')
      else if (!silent.includes(name)) {
        // While this node's own cable was out, the neighbour may have been running.
        if (fromMs === nowMs) this.#quietSince.delete(name)
        if (hasWitness && typeof this.#quietSince.get(name) !== 'number') this.#quietSince.set(name, nowMs)
      }
      if (hasResponded || uptimeMs < bootMs) continue
      const suspicion = before.get(name) ?? { rounds: 0, countedMs: nowMs, roundsWithoutWitness: 0 }
      this.#suspicions.set(name, suspicion)
      // Only a response withdraws a report.
      if (suspicion.rounds >= silentRounds[this.role]) {
        suspicion.rounds++
        continue
      }
      // The witness was gone, or this process stood still.
      if (nowMs - suspicion.countedMs > maxGapMs) suspicion.rounds = 0
      if (hasWitness)
        this.#suspicions.set(name, { rounds: suspicion.rounds + 1, countedMs: nowMs, roundsWithoutWitness: 0 })
      else suspicion.roundsWithoutWitness++
    }
    if (results.length === 0) return undefined
    return this.reported.length === results.length ? slowRoundMs : roundMs
  }

  /** The neighbour's link is up again. */
  linked(name: string): void {
    this.#suspicions.delete(name)
    this.#probedSinceMs.delete(name)
    this.#witnessed.delete(name)
    this.#quietSince.delete(name)
  }

  /** For how long the neighbour's host has been seen not to respond. 0 while it responds, and undefined if this node cannot tell. */
  quietMs(name: string, nowMs: number): number | undefined {
    const since = this.#quietSince.get(name)
    if (since === undefined) return undefined
    return since === 'responds' ? 0 : Math.round(nowMs - since)
  }

  /** Whether the neighbour is silent, and this node's own cable has worked ever since their last contact. */
  hasOutlived(name: string, contactMs: number, nowMs: number): boolean {
    const period = this.#witnessed.get(name)
    if (!period || !this.silent.includes(name)) return false
    // The cable was out during earlier rounds, so the neighbour may have taken over before it died.
    if (period.fromMs - Math.max(contactMs, this.#probedSinceMs.get(name)!) > maxGapMs) return false
    return period.fromMs - contactMs <= firstRoundMs && nowMs - period.toMs <= maxUnwitnessedMs
  }

  /** From the report to the last round. Undefined unless the neighbour is silent. */
  silenceOf(name: string): Silence | undefined {
    return this.silent.includes(name)
      ? { fromMs: this.#suspicions.get(name)!.countedMs, toMs: this.#roundMs }
      : undefined
  }

  /** Sorted. */
  get silent(): string[] {
    return this.#names(({ rounds }) => rounds >= silentRounds[this.role])
  }

  /** The silent neighbours whose silence is too long for a link that was lost for a moment. Sorted. */
  get reported(): string[] {
    return this.#names(({ rounds }) => rounds >= silentRounds[this.role] + reportRounds)
  }

  /** The neighbours that have long been unresponsive, but cannot be reported for lack of a witness. */
  get unwitnessed(): string[] {
    return this.#names(({ roundsWithoutWitness }) => roundsWithoutWitness >= unwitnessedRounds)
  }

  #names(matches: (suspicion: Suspicion) => boolean): string[] {
    return [...this.#suspicions].flatMap(([name, suspicion]) => (matches(suspicion) ? [name] : [])).sort()
  }
}
