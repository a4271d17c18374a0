/** A condition variable: wakes everyone who is waiting, so that they check their condition again. */
export class Signal {
  readonly #waiting = new Set<() => void>()

  /** Resolves at the next notification, or after the timeout. */
  next(timeoutMs?: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer)
        this.#waiting.delete(wake)
        resolve()
      }
      const timer = timeoutMs === undefined ? undefined : setTimeout(wake, timeoutMs)
      this.#waiting.add(wake)
    })
  }

  notify(): void {
    for (const wake of this.#waiting) wake()
  }
}
