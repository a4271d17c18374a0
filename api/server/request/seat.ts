/** Where a request waits for its turn. */
export interface QueueTarget {
  /** What every answer says of it: names and values. */
  headers: readonly (readonly [string, string])[]
}

/** What a request has since its turn came. */
export interface Seat {
  /** Whoever writes the answer leaves at its end. */
  readonly isKept: boolean
  /** The answer is long, and goes on being written. */
  keep(): void
  /** Before each further piece of it. Undefined: now. */
  goOn(costUs: number): Promise<void> | undefined
  leave(): void
}
