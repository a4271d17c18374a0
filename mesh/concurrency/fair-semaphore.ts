import { Semaphore } from './semaphore.ts'

/** A semaphore of which one owner holds at most `share` slots, so that its queue never stands before another owner. */
export class FairSemaphore {
  readonly #all: Semaphore
  readonly #owners = new Map<string, { room: Semaphore; tasks: number }>()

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
    const own = this.#owners.get(owner) ?? { room: new Semaphore(this.share), tasks: 0 }
    this.#owners.set(owner, own)
    own.tasks++
    try {
      return await own.room.run(() => this.#all.run(task))
    } finally {
      if (--own.tasks === 0) this.#owners.delete(owner)
    }
  }
}
