/**
 * A one-time stop event that many waits can race against. `Promise.race` with a long-lived promise would leak memory
 * for every wait.
 */
export class StopSignal {
  readonly #waiting = new Set<() => void>()
  #isTriggered = false

  trigger(): void {
    this.#isTriggered = true
    for (const wake of this.#waiting) wake()
  }

  /**
   * Resolves to true if the promise resolves first, and to false if the stop comes first. The promise's work is not
   * cancelled.
   */
  race(promise: Promise<unknown>): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const wake = () => resolve(false)
      if (this.#isTriggered) wake()
      else this.#waiting.add(wake)
      promise.then(() => resolve(true), reject).then(() => this.#waiting.delete(wake))
    })
  }
}
