import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { VolumePath } from '../../volume/driver/volume-path.ts'

type Step = 'sandbox' | 'container'
type Volumes = ReadonlyMap<string, VolumePath>

/** Compared in order; higher goes first. */
function rankOf({ spec }: Pod, volumes: Volumes, step: Step): number[] {
  const hasData = spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim) ?? false
  const isProtected = [...volumes.values()].some(({ isReplicated }) => isReplicated)
  return [Number(step === 'container'), spec?.priority ?? 0, Number(isProtected), Number(hasData)]
}

function outranks(rank: number[], other: number[]): boolean {
  const index = rank.findIndex((value, at) => value !== other[at])
  return index >= 0 && rank[index]! > other[index]!
}

/**
 * Limits how many sandboxes and containers are created at a time. Containers go before sandboxes, so that the first pods
 * of a burst run early. Then pods of higher priority go first, then pods with a replicated volume, and then pods with
 * any PVC, because others tend to depend on them. Each pod waits with at most one step.
 */
export class CreationQueue {
  readonly #waiting: { rank: number[]; start(): void }[] = []
  #free: number

  constructor(size: number) {
    this.#free = size
  }

  async run<T>(pod: Pod, volumes: Volumes, step: Step, create: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--
    else await this.#turn(rankOf(pod, volumes, step))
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
