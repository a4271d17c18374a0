/** The CPU time that all requests share in one turn of the event loop. */
const turnUs = 1000

/** A consumer of CPU time. */
export interface SliceOwner {
  /** Owners with the same name share one allocation. */
  name: string
  /** The relative share. */
  weight: number
  /** Whether this is long-running work, which tolerates more delay. */
  isLong?: boolean
}

/**
 * After long work, this many turns of the event loop run no long work. A short request needs several turns, and most of
 * them should be short.
 */
const restRounds = 3

interface Work {
  costUs: number
  go: () => void
}

interface Account {
  weight: number
  isLong: boolean
  waiting: Work[]
  /** The owner's virtual finish time. */
  spentTo: number
}

/**
 * Shares the main thread between requests. While there is time for all, work runs at once. Under load, each owner gets
 * its weighted share of every turn of the event loop (start-time fair queuing).
 */
export class TimeSlicer {
  readonly #accounts = new Map<string, Account>()
  #now = 0
  #spentUs = 0
  #rest = 0
  /** Short work that waits. */
  #short = 0

  /** True if nothing is waiting or waited in the last turn. */
  get isIdle(): boolean {
    return this.#accounts.size === 0
  }

  /**
   * Returns true if the work may run at once. Otherwise `go` is called later.
   * @param goesOn the work continues something already started, and runs before the owner's other work
   */
  take({ name, weight, isLong = false }: SliceOwner, costUs: number, goesOn: boolean, go: () => void): boolean {
    if ((isLong ? this.isIdle : this.#short === 0) && this.#spentUs < turnUs) {
      this.#spentUs += costUs
      return true
    }
    let account = this.#accounts.get(name)
    if (!account) {
      account = { weight, isLong, waiting: [], spentTo: 0 }
      this.#accounts.set(name, account)
    }
    if (account.waiting.length === 0) account.spentTo = Math.max(account.spentTo, this.#now)
    if (goesOn) account.waiting.unshift({ costUs, go })
    else account.waiting.push({ costUs, go })
    if (!isLong) this.#short++
    return false
  }

  /** Call once per turn of the event loop. Runs as much waiting work as fits. */
  next(): void {
    this.#spentUs = 0
    if (this.#rest > 0) this.#rest--
    while (this.#spentUs < turnUs) {
      const account = this.#poorest()
      if (!account && this.#rest > 0) return
      if (!account) {
        // The contention is over, so reset the accounts.
        this.#accounts.clear()
        this.#now = 0
        return
      }
      const { costUs, go } = account.waiting.shift()!
      if (account.isLong) this.#rest = restRounds + 1
      else this.#short--
      this.#now = account.spentTo
      account.spentTo += costUs / account.weight
      this.#spentUs += costUs
      go()
    }
  }

  #poorest(): Account | undefined {
    let poorest: Account | undefined
    for (const account of this.#accounts.values()) {
      if (account.waiting.length === 0 || (account.isLong && this.#rest > 0)) continue
      if (account.spentTo < (poorest?.spentTo ?? Number.POSITIVE_INFINITY)) {
        poorest = account
      }
    }
    return poorest
  }
}
