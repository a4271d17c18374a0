import type { Random } from '../../../../test/random/random.ts'
import type { NodeId } from '../../entry.ts'
import type { Message } from '../../message.ts'
import type { Paths } from '../../options.ts'

/** `fixed`: no node takes slow heartbeats. `slow`: all do. `mixed`: any start may be an upgrade or a downgrade. */
export type Timing = 'fixed' | 'slow' | 'mixed'
export const timings: readonly Timing[] = ['fixed', 'slow', 'mixed']

/** Which nodes run a release with slow heartbeats. */
export class Releases {
  readonly #random: Random
  readonly #upgraded = new Set<NodeId>()

  constructor(
    readonly timing: Timing,
    random: Random,
  ) {
    this.#random = random
  }

  /** Chooses the release with which a node starts. An old one gets no `Paths`. */
  start(id: NodeId): Paths | undefined {
    this.#upgraded.delete(id)
    if (this.timing === 'fixed' || (this.timing === 'mixed' && this.#random.chance(0.2))) return undefined
    this.#upgraded.add(id)
    return { takesSlowHeartbeats: (node) => this.#upgraded.has(node), roundTripTicks: () => 0.6 }
  }

  /** The message as its receiver's codec reads it. An old release skips added fields and drops unknown types. */
  decode(message: Message): Message | undefined {
    if (this.#upgraded.has(message.to)) return message
    if (message.type === 'alarm' || message.type === 'probe' || message.type === 'not-leader') return undefined
    if (message.type === 'append-accepted') return { ...message, mayLag: undefined }
    return 'nextTicks' in message
      ? { ...message, nextTicks: undefined, response: undefined, stallTicks: undefined }
      : message
  }
}
