/** An end that many waits give way to, one after the other. A promise in `Promise.race` would keep something of each until it comes. */
export class StopSignal {
  readonly #waiting = new Set<() => void>()
  #hasCome = false

  come(): void {
    this.#hasCome = true
    for (const wake of this.#waiting) wake()
  }

  /** True when the promise has resolved, false when the end came first. What the promise was doing is not stopped. */
  race(promise: Promise<unknown>): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const wake = () => resolve(false)
      if (this.#hasCome) wake()
      else this.#waiting.add(wake)
      promise.then(() => resolve(true), reject).then(() => this.#waiting.delete(wake))
    })
  }
}
