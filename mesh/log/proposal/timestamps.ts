import type { Clock } from '../../clock/clock.ts'
import { timeSetLevel } from '../codec/feature-level.ts'
import type { ProposalOutcome } from '../driver/raft-driver.ts'
import { encodeCommand, timeSetTo } from '../operations/command-codec.ts'

interface TimestampsOptions {
  clock: Clock
  /** The newest stamp and feature level of what this node has applied. */
  newest(): { timeMs: number; featureLevel: number }
  /** See MemberLogOptions. */
  agreedOnTime?(): Promise<void> | undefined
  /** Proposes on this node, which is the leader. */
  propose(command: Uint8Array, mayWait?: boolean): Promise<ProposalOutcome>
}

/** Adds the cluster time to the leader's proposals. Timestamps never decrease, except through `setBack`. */
export class Timestamps {
  readonly #options: TimestampsOptions
  /**
   * A pending `setBack` that is not applied yet. New timestamps already follow it, because they come after it in the
   * log.
   */
  #set: { toMs: number; atMs: number; wasMs: number } | undefined

  constructor(options: TimestampsOptions) {
    this.#options = options
  }

  propose(payload: Uint8Array, featureLevel?: number, mayWait = false): Promise<ProposalOutcome> {
    const agreed = this.#options.agreedOnTime?.()
    return agreed === undefined
      ? this.#propose(payload, mayWait, featureLevel)
      : agreed.then(() => this.#propose(payload, mayWait, featureLevel))
  }

  /** Sets cluster time back. */
  async setBack(toMs: number): Promise<ProposalOutcome> {
    const { clock, newest, propose } = this.#options
    const { timeMs: wasMs, featureLevel } = newest()
    this.#set = { toMs, atMs: clock.monotonicMs(), wasMs }
    const level = Math.max(featureLevel, timeSetLevel)
    const outcome = await propose(
      encodeCommand({ featureLevel: level, timeMs: timeSetTo(toMs), payload: new Uint8Array() }),
    )
    if (typeof outcome !== 'object' || !('index' in outcome)) this.#set = undefined
    return outcome
  }

  #propose(
    payload: Uint8Array,
    mayWait: boolean,
    featureLevel = this.#options.newest().featureLevel,
  ): Promise<ProposalOutcome> {
    return this.#options.propose(encodeCommand({ featureLevel, timeMs: this.#stampMs(), payload }), mayWait)
  }

  #stampMs(): number {
    const { clock, newest } = this.#options
    const { timeMs } = newest()
    if (this.#set !== undefined && timeMs >= this.#set.wasMs)
      return this.#set.toMs + clock.monotonicMs() - this.#set.atMs
    this.#set = undefined
    return Math.max(clock.nowMs(), timeMs)
  }
}
