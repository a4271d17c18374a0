import { Semaphore } from './semaphore.ts'

/** A semaphore in which each owner holds at most `share` slots, so that one owner's backlog cannot block the others. */
export class FairSemaphore {
  readonly #all: Semaphore
  readonly #owners = new Map<string, { semaphore: Semaphore; tasks: number }>()

  constructor(
    size: number,
    private readonly share: number,
  ) {
    this.#all = new Semaphore(size)
  }

  /** The owner's tasks that run or wait. */
  tasksOf(owner: string): number {
    return this.#owners.get(owner)?.tasks ?? 0
  }

  async run<T>(owner: string, task: () => Promise<T>): Promise<T> {
    const own = this.#owners.get(owner) ?? { semaphore: new Semaphore(this.share), tasks: 0 }
    this.#owners.set(owner, own)
    own.tasks++
    try {
      return await own.semaphore.run(() => this.#all.run(task))
    } finally {
      if (--own.tasks === 0) this.#owners.delete(owner)
    }
  }
}
