import { arbiterPatienceMs, missedPulseMs, witnessPollMs, witnessSteadyMs } from '../clock/mesh-timing.ts'
import type { Arbiter } from './arbiter.ts'

/** A shorter silence is a poll that is still on its way. */
const missedPollMs = 5000

type Candidate = Pick<Arbiter, 'name' | 'silentForMs'>

/**
 * Chooses the arbiter of the next pairing: the witness, or its stand-in while the witness is silent. Pure.
 * Safety does not depend on the choice, because only the arbiter that a pairing names can grant it.
 */
export class StandIn {
  #lastMiss: { witness: string; atMs: number } | undefined
  #standInMissedMs = Number.NEGATIVE_INFINITY

  /** @param current the name of the present pairing's arbiter */
  choose<T extends Candidate>(witness: T, standIn: T, current: string | undefined, nowMs: number): T {
    const [witnessSilentMs, standInSilentMs] = [witness.silentForMs, standIn.silentForMs]
    if (witnessSilentMs >= missedPollMs) this.#lastMiss = { witness: witness.name, atMs: nowMs }
    const isStandInSilent = standInSilentMs >= missedPulseMs
    if (isStandInSilent) this.#standInMissedMs = nowMs
    if (current === standIn.name) {
      const isSteady = this.#lastMiss?.witness !== witness.name || nowMs - this.#lastMiss.atMs >= witnessSteadyMs
      return witnessSilentMs === 0 && (isSteady || isStandInSilent) ? witness : standIn
    }
    const isWitnessGone = witnessSilentMs >= (current === witness.name ? arbiterPatienceMs : missedPollMs)
    // Both may be behind the same line. When that returns, the witness gets one poll to respond.
    const hadItsPoll = nowMs - this.#standInMissedMs >= witnessPollMs + missedPollMs
    return isWitnessGone && hadItsPoll ? standIn : witness
  }
}
