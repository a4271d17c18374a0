import { nextBackoffMs } from '../../../../mesh/clock/backoff.ts'

const hourMs = 3600_000
/** Let's Encrypt allows five failed validations of a name in an hour. These are at minutes 0, 2, 6, 14 and 30. */
const firstPauseMs = 2 * 60_000
const longestPauseMs = 4 * hourMs
/** The limit for each namespace, because all namespaces share one account and its rate limits. */
const ordersPerHour = 20

/** `pauseMs` is the step of the back-off. `waitMs` also respects the server's Retry-After. */
export function pauseAfterFailure(previousMs?: number, retryAfterMs = 0): { pauseMs: number; waitMs: number } {
  const pauseMs = nextBackoffMs({ firstMs: firstPauseMs, maxMs: longestPauseMs }, previousMs)
  return { pauseMs, waitMs: Math.max(pauseMs, Math.min(retryAfterMs, 24 * hourMs)) }
}

/** Limits each namespace's orders. Times are monotonic. Pure. */
export class RateLimit {
  #orders: { namespace: string; atMs: number }[] = []

  /** Counts an order and returns 0, or returns how long the namespace must wait. */
  admit(namespace: string, nowMs: number): number {
    this.#orders = this.#orders.filter(({ atMs }) => atMs > nowMs - hourMs)
    const own = this.#orders.filter((order) => order.namespace === namespace)
    if (own.length >= ordersPerHour) return own[0]!.atMs + hourMs - nowMs
    this.#orders.push({ namespace, atMs: nowMs })
    return 0
  }
}
