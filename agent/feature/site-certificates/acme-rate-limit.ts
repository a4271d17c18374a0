import { nextBackoffMs } from '../../../mesh/clock/backoff.ts'

const hourMs = 3600_000
/** Let's Encrypt allows five failed validations of a name in an hour. These are at minutes 0, 2, 6, 14 and 30. */
const firstPauseMs = 2 * 60_000
const longestPauseMs = 4 * hourMs
/** The limit for each namespace, because all namespaces share one account and its rate limits. */
const ordersPerHour = 20

/** Decides when a CA may be asked again. Times are monotonic. Pure. */
export class RateLimit {
  readonly #failures = new Map<string, { asked: string; pauseMs: number; untilMs: number }>()
  #orders: { namespace: string; atMs: number }[] = []

  /** @param asked the names and the issuer. A change to them may be the fix, so it ends the wait. */
  afterFailureMs(key: string, asked: string, nowMs: number): number {
    const failure = this.#failures.get(key)
    return failure?.asked === asked ? Math.max(0, failure.untilMs - nowMs) : 0
  }

  /** Counts an order and returns 0, or returns how long the namespace must wait. */
  admit(namespace: string, nowMs: number): number {
    this.#orders = this.#orders.filter(({ atMs }) => atMs > nowMs - hourMs)
    const own = this.#orders.filter((order) => order.namespace === namespace)
    if (own.length >= ordersPerHour) return own[0]!.atMs + hourMs - nowMs
    this.#orders.push({ namespace, atMs: nowMs })
    return 0
  }

  /** Gives the pause before the next try. */
  failed(key: string, asked: string, nowMs: number, retryAfterMs = 0): number {
    const before = this.#failures.get(key)
    const previousMs = before?.asked === asked ? before.pauseMs : undefined
    const pauseMs = nextBackoffMs({ firstMs: firstPauseMs, maxMs: longestPauseMs }, previousMs)
    const waitMs = Math.max(pauseMs, Math.min(retryAfterMs, 24 * hourMs))
    this.#failures.set(key, { asked, pauseMs, untilMs: nowMs + waitMs })
    return waitMs
  }

  forget(key: string): void {
    this.#failures.delete(key)
  }
}
