/** A check fails once this many attempts in a row have failed, over at least this time. */
const [leastAttempts, leastMs] = [3, 12_000]
/** Intervals between attempts while a failure is being confirmed, and while waiting for recovery. */
const [confirmMs, recoverMs] = [1000, 5000]
/** A failure that lasts costs traffic too: after this time it is tested less often. */
const [lastingMs, lastingRecoverMs] = [120_000, 40_000]

/**
 * Derives the state of one check from its attempts and schedules the next attempt. Pure: the caller passes the time.
 */
export class CheckState {
  #state: 'untested' | 'ok' | 'failing' = 'untested'
  #failed: { attempts: number; sinceMs: number; lastMs: number } | undefined
  /** While the state is `ok`: when the first and the latest attempt that passed began. */
  #passed: { sinceMs: number; lastMs: number } | undefined
  #endedMs = Number.NEGATIVE_INFINITY

  get state(): 'untested' | 'ok' | 'failing' {
    return this.#state
  }

  /**
   * Whether this check fails although one that it depends on was seen to pass during the same time. Checks run at different
   * moments, so comparing their states would blame this one just before the other fails and just after it recovers.
   */
  failsDespite(needed: CheckState): boolean {
    const [failed, passed] = [this.#failed, needed.#passed]
    if (this.#state !== 'failing' || failed === undefined || passed === undefined) return false
    return passed.lastMs >= failed.sinceMs && failed.lastMs >= passed.sinceMs
  }

  /** `intervalMs` applies while the check passes. */
  dueMs(intervalMs: number): number {
    if (this.#endedMs === Number.NEGATIVE_INFINITY) return this.#endedMs
    if (this.#failed === undefined) return this.#endedMs + intervalMs
    if (this.#state !== 'failing') return this.#endedMs + confirmMs
    return this.#endedMs + (this.#endedMs - this.#failed.sinceMs < lastingMs ? recoverMs : lastingRecoverMs)
  }

  /** `skipped`: there is nothing to test here. `unclear`: the attempt says nothing either way. */
  note(outcome: Outcome, beganMs: number, endedMs: number): void {
    this.#endedMs = endedMs
    if (outcome === 'unclear') return
    if (outcome !== 'failed') {
      this.#state = outcome === 'passed' ? 'ok' : 'untested'
      this.#failed = undefined
      this.#passed = outcome === 'passed' ? { sinceMs: this.#passed?.sinceMs ?? beganMs, lastMs: beganMs } : undefined
      return
    }
    const { attempts, sinceMs } = this.#failed ?? { attempts: 0, sinceMs: beganMs }
    this.#failed = { attempts: attempts + 1, sinceMs, lastMs: beganMs }
    if (this.#failed.attempts < leastAttempts || endedMs - sinceMs < leastMs) return
    this.#state = 'failing'
    this.#passed = undefined
  }
}

export type Outcome = 'passed' | 'failed' | 'skipped' | 'unclear'
