import type { DemandState } from '../frame.ts'

/**
 * How the two ends of a session agree to close it. Each end announces whether it wants the link. When neither does, an end
 * whose messages are all acknowledged proposes `closing`. The other end responds with `closed` if the same is true of it,
 * and otherwise makes its own proposal later. Pure.
 */
export class IdleClose {
  /** True until the peer announces otherwise. */
  isWantedByPeer = true
  /** What was last announced on the active path. */
  #announced: DemandState | undefined

  /** The last announcement may have been lost with the previous path. */
  pathChanged(): void {
    this.#announced = undefined
  }

  /** The state to announce, if the peer does not know it yet. `isDrained`: all messages of this end are acknowledged. */
  announcement(isWanted: boolean, isDrained: boolean): DemandState | undefined {
    const state = isWanted ? 'wanted' : this.isWantedByPeer || !isDrained ? 'unwanted' : 'closing'
    if (state === this.#announced) return undefined
    this.#announced = state
    return state
  }

  /** Returns true if this end accepts a proposal to close. */
  received(state: DemandState, isWanted: boolean, isDrained: boolean): boolean {
    this.isWantedByPeer = state === 'wanted'
    if (state !== 'closing') return false
    // The peer may have refused a proposal of this end that crossed its own.
    if (this.#announced === 'closing') this.#announced = 'unwanted'
    return !isWanted && isDrained
  }
}
