/** Rings when something has changed, for those who wait to look again. */
export class Signal {
  readonly #waiting = new Set<() => void>()

  /** Resolves when it rings the next time, or when this time is over. */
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

  ring(): void {
    for (const wake of this.#waiting) wake()
  }
}
