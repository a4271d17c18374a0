import type { Clock } from '../../clock/clock.ts'
import type { NodeId } from '../../raft/entry.ts'
import type { ProposalOutcome } from '../driver/raft-driver.ts'
import type { Outcome } from './datagram.ts'
import { isExpired } from './expiry.ts'
import { outcomeOf } from './proposer.ts'

interface ForwardedProposalsOptions {
  clock: Clock
  /** At this node, which leads, or says that it does not. */
  propose(payload: Uint8Array, from: NodeId): Promise<ProposalOutcome>
  answer(to: NodeId, number: number, outcome: Outcome): void
}

/**
 * What others ask this node to propose. Asked again while it is under way it is the same proposal: else a leader that is late
 * would get the more to do the later it is.
 */
export class ForwardedProposals {
  readonly #options: ForwardedProposalsOptions
  readonly #underWay = new Map<string, Uint8Array>()

  constructor(options: ForwardedProposalsOptions) {
    this.#options = options
  }

  async take(from: NodeId, number: number, payload: Uint8Array): Promise<void> {
    const key = `${from} ${number}`
    const before = this.#underWay.get(key)
    // A node that was started again counts anew.
    if (before !== undefined && Buffer.compare(before, payload) === 0) return
    if (isExpired(number, this.#options.clock.nowMs())) return this.#options.answer(from, number, 'not committed')
    this.#underWay.set(key, payload)
    const outcome = outcomeOf(await this.#options.propose(payload, from))
    if (this.#underWay.get(key) !== payload) return
    this.#underWay.delete(key)
    this.#options.answer(from, number, outcome)
  }
}
