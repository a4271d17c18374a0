/** Exponential back-off: the one implementation for agent/, api/ and mesh/. Pure: the caller waits, and supplies randomness. */

export interface BackoffPolicy {
  /** The delay after the first failure. */
  firstMs: number
  /** The longest delay, before jitter. Equal to `firstMs` for a constant delay. */
  maxMs: number
  /** Growth from one delay to the next. Default 2. */
  factor?: number
}

/** Multiplies a delay by a random factor in [min, min + spread), so that clients do not retry in step. */
export interface Jitter {
  min: number
  spread: number
}

/** Between half of the delay and all of it. */
export const equalJitter: Jitter = { min: 0.5, spread: 0.5 }

/** The delay after this many failures in a row; 0 after none. */
export function backoffMs({ firstMs, maxMs, factor = 2 }: BackoffPolicy, failures: number): number {
  return failures < 1 ? 0 : Math.min(maxMs, firstMs * factor ** (failures - 1))
}

/** For callers that store the last delay and not a count. The first delay follows 0 and undefined. */
export function nextBackoffMs({ firstMs, maxMs, factor = 2 }: BackoffPolicy, previousMs: number | undefined): number {
  return Math.min(maxMs, previousMs ? previousMs * factor : firstMs)
}

/** @param random in [0, 1) */
export function withJitter(delayMs: number, { min, spread }: Jitter, random: number): number {
  return delayMs * (min + spread * random)
}

/** Counts the failures in a row of one activity. */
export class Backoff {
  readonly #policy: BackoffPolicy
  #failures = 0

  constructor(policy: BackoffPolicy) {
    this.#policy = policy
  }

  get failures(): number {
    return this.#failures
  }

  /** Counts a failure, and returns the delay before the next attempt. */
  nextMs(): number {
    return backoffMs(this.#policy, ++this.#failures)
  }

  reset(): void {
    this.#failures = 0
  }
}
