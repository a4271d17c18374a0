import { Semaphore } from '../../../../../../mesh/concurrency/semaphore.ts'

/** A namespace takes only one, so its slow hook or large volume leaves the other to the rest. Each turn runs a restic process. */
export const backupsPerNode = 2

/** Limits concurrent work in total and for each namespace. A namespace queues only its share, so namespaces alternate. */
export class Turns {
  readonly #all: Semaphore
  readonly #namespaces = new Map<string, { share: Semaphore; jobs: number }>()

  constructor(
    total: number,
    private readonly perNamespace = 1,
  ) {
    this.#all = new Semaphore(total)
  }

  async run<T>(namespace: string, work: () => Promise<T>): Promise<T> {
    const own = this.#namespaces.getOrInsert(namespace, { share: new Semaphore(this.perNamespace), jobs: 0 })
    own.jobs++
    try {
      return await own.share.run(() => this.#all.run(work))
    } finally {
      if (--own.jobs === 0) this.#namespaces.delete(namespace)
    }
  }
}
