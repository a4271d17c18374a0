import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'

type Step = 'sandbox' | 'container'

/** Compared in order; higher goes first. */
function rankOf({ spec }: Pod, step: Step): number[] {
  const hasData = spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim) ?? false
  return [Number(step === 'container'), spec?.priority ?? 0, Number(hasData)]
}

function outranks(rank: number[], other: number[]): boolean {
  const index = rank.findIndex((value, at) => value !== other[at])
  return index >= 0 && rank[index]! > other[index]!
}

/**
 * Limits how many sandboxes and containers are created at a time. Containers go before sandboxes, so that the first pods
 * of a burst run early. Then pods of higher priority go first, and then pods with a PVC, because others tend to depend on
 * them. Each pod waits with at most one step.
 */
export class CreationQueue {
  readonly #waiting: { rank: number[]; start(): void }[] = []
  #free: number

  constructor(size: number) {
    this.#free = size
  }

  async run<T>(pod: Pod, step: Step, create: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--
    else await this.#turn(rankOf(pod, step))
    try {
      return await create()
    } finally {
      const next = this.#waiting.shift()
      if (next) next.start()
      else this.#free++
    }
  }

  #turn(rank: number[]): Promise<void> {
    const index = this.#waiting.findLastIndex((other) => !outranks(rank, other.rank)) + 1
    return new Promise((start) => this.#waiting.splice(index, 0, { rank, start }))
  }
}
