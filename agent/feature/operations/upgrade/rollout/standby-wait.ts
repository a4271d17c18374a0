import type { Context } from './context.ts'

/** An upgrade leaves the pods running, and may be the repair. One broken server must not keep a release from the fleet. */
const maxWaitMs = 3600_000
export const standbyRecheckMs = 30_000

const withoutNumbers = (text?: string): string | undefined => text?.replace(/\d+/g, '')

/** Delays a node's restart while its standby could not take over. */
export class StandbyWait {
  /** All waits for one goal add up, so that a gap that keeps returning cannot delay it forever. */
  #wait: { goal: string; reason: string | undefined; waitedMs: number; checkedMs: number } | undefined

  constructor(private readonly context: Pick<Context, 'standbyObstacle' | 'nowMs'>) {}

  /** The standby is checked when the node gets the turn, and from then on until it is ready. */
  async reason(goal: string, hasTurn: boolean): Promise<string | undefined> {
    const nowMs = this.context.nowMs()
    const wait = this.#wait?.goal === goal ? this.#wait : undefined
    const waitedMs = (wait?.waitedMs ?? 0) + (wait?.reason ? nowMs - wait.checkedMs : 0)
    if (waitedMs >= maxWaitMs || !(hasTurn || wait?.reason)) return undefined
    if (wait?.reason && nowMs - wait.checkedMs < standbyRecheckMs) return wait.reason
    const found = await this.context.standbyObstacle?.()
    // Each new text is sent to all sites, so a growing lag does not count as a change.
    const reason = withoutNumbers(found) === withoutNumbers(wait?.reason) ? wait?.reason : found
    this.#wait = { goal, reason, waitedMs, checkedMs: nowMs }
    return reason
  }
}
