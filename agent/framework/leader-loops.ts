import type { Logger } from '../../mesh/logger/logger.ts'
import type { Leadership } from '../../mesh/raft/effects.ts'

/** The loops that only the leader runs, in one of its terms. */
export interface TermLoops {
  /** Resolves when every loop works. */
  ready(): Promise<void>
  /** Resolves when none of them writes any more. */
  stop(): Promise<void>
}

const startAgainMs = 1000

/** Starts the leader's loops when this node is elected, with its term, and ends them when it no longer leads. */
export class LeaderLoops {
  readonly #start: (term: number) => TermLoops
  readonly #log: Logger
  #running: { term: number; loops: TermLoops } | undefined
  /** Changes one after the other: the loops of a term have ended before those of the next begin. */
  #turn: Promise<void> = Promise.resolve()
  #isStopped = false
  #again: ReturnType<typeof setTimeout> | undefined

  constructor(start: (term: number) => TermLoops, log: Logger) {
    this.#start = start
    this.#log = log
  }

  /** Resolves when the loops are as the leadership asks for. */
  follow(leadership: Leadership): Promise<void> {
    this.#turn = this.#turn.then(() => this.#change(leadership))
    return this.#turn
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#turn
    await this.#end()
  }

  async #change(leadership: Leadership): Promise<void> {
    const { role, term } = leadership
    const leads = role === 'leader' && !this.#isStopped
    if (leads && this.#running?.term === term) return
    await this.#end()
    if (!leads) return
    const loops = this.#start(term)
    this.#running = { term, loops }
    await loops.ready().catch((error: Error) => {
      this.#log.error('the loops of the leader did not start', { term, error: error.message })
      this.#again = setTimeout(() => this.#startAgain(loops, leadership), startAgainMs)
    })
  }

  /** A write of their start may have timed out on a slow machine, and the term may last for months. */
  #startAgain(failed: TermLoops, leadership: Leadership): void {
    this.#turn = this.#turn.then(async () => {
      if (this.#running?.loops !== failed) return
      await this.#end()
      await this.#change(leadership)
    })
  }

  async #end(): Promise<void> {
    clearTimeout(this.#again)
    const running = this.#running
    this.#running = undefined
    await running?.loops.stop()
  }
}
