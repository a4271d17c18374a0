import type { Clock } from '../../clock/clock.ts'
import { timeSetLevel } from '../codec/feature-level.ts'
import type { ProposalOutcome } from '../driver/raft-driver.ts'
import { encodeCommand, timeSetTo } from '../operations/command-codec.ts'

interface StampsOptions {
  clock: Clock
  /** The newest stamp and feature level of what this node has applied. */
  newest(): { timeMs: number; featureLevel: number }
  /** See MemberLogOptions. */
  agreedOnTime?(): Promise<void> | undefined
  /** At this node, which leads. */
  propose(command: Uint8Array): Promise<ProposalOutcome>
}

/** The leader's stamps: cluster time never goes back, but where it is set. */
export class Timestamps {
  readonly #options: StampsOptions
  /** The time that was set and is not applied yet; stamps follow it already, for they come after it in the log. */
  #set: { toMs: number; atMs: number; wasMs: number } | undefined

  constructor(options: StampsOptions) {
    this.#options = options
  }

  propose(payload: Uint8Array, featureLevel?: number): Promise<ProposalOutcome> {
    const agreed = this.#options.agreedOnTime?.()
    return agreed === undefined
      ? this.#propose(payload, featureLevel)
      : agreed.then(() => this.#propose(payload, featureLevel))
  }

  /** From here on cluster time is this, though it was later before. Every member must know `timeSetLevel`. */
  async setBack(toMs: number): Promise<ProposalOutcome> {
    const { clock, newest, propose } = this.#options
    const { timeMs: wasMs, featureLevel } = newest()
    this.#set = { toMs, atMs: clock.monotonicMs(), wasMs }
    const level = Math.max(featureLevel, timeSetLevel)
    const fate = await propose(
      encodeCommand({ featureLevel: level, timeMs: timeSetTo(toMs), payload: new Uint8Array() }),
    )
    if (typeof fate !== 'object' || !('index' in fate)) this.#set = undefined
    return fate
  }

  #propose(payload: Uint8Array, featureLevel = this.#options.newest().featureLevel): Promise<ProposalOutcome> {
    return this.#options.propose(encodeCommand({ featureLevel, timeMs: this.#stampMs(), payload }))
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
