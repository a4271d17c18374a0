/** A small cluster never has this many changes at once, and so sees no delay. */
const burst = 32
const intervalMs = 50

/**
 * Limits how often an action runs whose cost grows with the cluster, such as a pass over all links. After a burst of calls
 * it runs every 50 ms, once for all calls since the last run. When all members cause a call, the total cost stays linear.
 */
export class Throttle {
  readonly #action: () => void
  /** When a whole burst is available again. */
  #restedAtMs = 0
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(action: () => void) {
    this.#action = action
  }

  /** Runs the action now, or within 50 ms. */
  request(): void {
    if (this.#timer !== undefined) return
    if (this.#restedAtMs - performance.now() < burst * intervalMs) this.#run()
    else this.#timer = setTimeout(() => this.#run(), intervalMs)
  }

  /** Drops a delayed run. */
  cancel(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  #run(): void {
    this.#timer = undefined
    this.#restedAtMs = Math.max(this.#restedAtMs, performance.now()) + intervalMs
    this.#action()
  }
}
