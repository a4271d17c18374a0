import type { Clock } from './clock.ts'

/** A machine's clock that differs by more from what has passed since was set. */
const jumpMs = 2000

/**
 * Cluster time on one node: the machine's clock plus this node's offset, and never less than the log's newest
 * timestamp. If a wrong clock wrote a timestamp in the future, time continues from it at half speed until the clock
 * catches up, so it never goes back or stops. In a cluster of several nodes, setting a machine's clock does not move
 * cluster time until the nodes agree.
 */
export class ClusterClock implements Clock {
  readonly #machine: Clock
  #newestStampMs: () => number = () => 0
  #floor = { stampMs: 0, sinceMs: 0 }
  #offsetMs = 0
  /** Between the machine's two clocks. */
  #apartMs: number
  #jumps = 0
  /** When it was set the last time (`monotonicMs`). */
  jumpedMs = Number.NEGATIVE_INFINITY
  /** Whether other clocks can be compared with this one. */
  hasOthers: () => boolean = () => false
  /** It has been compared, or has stamped: others are measured by it. */
  isAnchored = false

  constructor(machine: Clock) {
    this.#machine = machine
    this.#apartMs = machine.nowMs() - machine.monotonicMs()
  }

  nowMs(): number {
    this.#heedJump()
    const machineMs = this.#machine.nowMs() + this.#offsetMs
    const stampMs = this.#newestStampMs()
    // Lower where cluster time was set back.
    if (stampMs !== this.#floor.stampMs) this.#floor = { stampMs, sinceMs: this.monotonicMs() }
    return Math.max(machineMs, this.#floor.stampMs + (this.monotonicMs() - this.#floor.sinceMs) / 2)
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs()
  }

  /** What the clocks say that were compared, whatever was stamped. */
  agreedMs(): number {
    this.#heedJump()
    return this.#machine.nowMs() + this.#offsetMs
  }

  /** The machine's own clock. */
  machineMs(): number {
    return this.#machine.nowMs()
  }

  /** What is added to the machine's clock. */
  get offsetMs(): number {
    return this.#offsetMs
  }

  set offsetMs(offsetMs: number) {
    this.#heedJump()
    this.#offsetMs = offsetMs
  }

  /** How far the machine's clock is ahead of cluster time, as far as is known; negative when it is behind. */
  get skewMs(): number {
    return this.#machine.nowMs() - this.nowMs()
  }

  /** How often the machine's clock was set: what was measured by it before does not count. */
  get jumps(): number {
    this.#heedJump()
    return this.#jumps
  }

  /** How far the newest stamp is ahead of the machine's clock. */
  get stampAheadMs(): number {
    return this.#newestStampMs() - this.#machine.nowMs()
  }

  #heedJump(): void {
    const apartMs = this.#machine.nowMs() - this.monotonicMs()
    const movedMs = apartMs - this.#apartMs
    if (Math.abs(movedMs) < jumpMs) return
    this.#apartMs = apartMs
    this.#jumps++
    this.jumpedMs = this.monotonicMs()
    if (this.hasOthers()) this.#offsetMs -= movedMs
  }

  /** From now on cluster time follows these stamps. */
  follow(newestStampMs: () => number): void {
    this.#newestStampMs = newestStampMs
  }
}

/** A machine whose clock differs from cluster time by more than this gets the ClockSkew condition. */
export const skewWarningMs = 2000

/**
 * The leader's offset: so that most members' clocks are about right. `aheadMs`: how far each other member's clock is ahead of
 * the leader's. Of two middle ones the nearer to the present offset: one newcomer alone does not move the cluster's time.
 */
export function medianOffsetMs(aheadMs: readonly number[], presentMs: number): number {
  const all = [0, ...aheadMs].sort((a, b) => a - b)
  const upper = all[Math.floor(all.length / 2)]!
  const lower = all[Math.floor((all.length - 1) / 2)]!
  return Math.abs(upper - presentMs) < Math.abs(lower - presentMs) ? upper : lower
}

/** Stamps may be this much ahead of a clock that is right. */
const stampToleranceMs = 60_000

/**
 * The offset of a leader whose cluster has just started, before it stamps anything. A clock behind the newest stamp is wrong. Of two
 * middle ones the earlier counts: time can go forward later, and never back.
 */
export function firstOffsetMs(aheadMs: readonly number[], stampAheadMs: number): number {
  const all = [0, ...aheadMs]
  const possible = all.filter((ms) => ms >= stampAheadMs - stampToleranceMs)
  const sorted = (possible.length > 0 ? possible : all).sort((a, b) => a - b)
  return sorted[Math.floor((sorted.length - 1) / 2)]!
}

/** Whether most of a cluster's clocks agree with this offset; `clocks`: of all that vote, heard or not. */
export function isAgreed(aheadMs: readonly number[], offsetMs: number, clocks: number): boolean {
  return [0, ...aheadMs].filter((ms) => Math.abs(ms - offsetMs) < skewWarningMs).length > clocks / 2
}
