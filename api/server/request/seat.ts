/** The queue in which a request waits. */
export interface QueueTarget {
  /** What every answer says of it: names and values. */
  headers: readonly (readonly [string, string])[]
}

/** The concurrency slot that a request holds while it runs. */
export interface Seat {
  /** Whoever writes the answer leaves at its end. */
  readonly isKept: boolean
  /** The answer is long, and goes on being written. */
  keep(): void
  /** Before each further piece of it. Undefined: now. */
  proceed(costUs: number): Promise<void> | undefined
  leave(): void
}
