/** Work on the thread that all requests share, before the rest of the process has its turn. */
const turnUs = 1000

/** Who asks for time. */
export interface SliceOwner {
  /** Those of one name share what is theirs. */
  name: string
  /** How much more than others it gets. */
  weight: number
  /** It can wait a little longer. */
  isLong?: boolean
}

/**
 * Rounds of the event loop after long work in which there is none. A short request needs several rounds, from the first byte to the last:
 * most of them are to be short.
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
  /** How far its time is given away, on the clock of all. */
  spentTo: number
}

/**
 * Who has the thread next: as long as there is time for all, whoever asks. Then each claimant gets its share of every turn of the
 * event loop, however much it asks for (start-time fair queuing).
 */
export class TimeSlicer {
  readonly #accounts = new Map<string, Account>()
  #now = 0
  #spentUs = 0
  #rest = 0
  /** Short work that waits. */
  #short = 0

  /** Nobody waits, or did a moment ago. */
  get isIdle(): boolean {
    return this.#accounts.size === 0
  }

  /**
   * True: at once. Else `go` is called when it is its turn.
   *
   * @param goesOn it was begun already: it is ended before the claimant begins anything else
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

  /** The event loop has come round: who waits gets what there is. */
  next(): void {
    this.#spentUs = 0
    if (this.#rest > 0) this.#rest--
    while (this.#spentUs < turnUs) {
      const account = this.#poorest()
      if (!account && this.#rest > 0) return
      if (!account) {
        // There is time for all again: what they had is forgotten.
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
