import { distance, type Seq } from './sequence.ts'

/** The SACK ranges that were already processed. A range grows at its end, so only its new part needs another pass. */
export class SackRanges {
  readonly #endByStart = new Map<Seq, Seq>()

  /**
   * Records a range and returns where its unprocessed part starts. Returns `end` for an invalid range, such as one outside
   * the outstanding packets from `unacked` to `next`.
   */
  record(start: Seq, end: Seq, unacked: Seq, next: Seq): Seq {
    const isValid = distance(end, next) <= 0 && distance(start, end) < 0 && distance(start, unacked) >= 0
    if (!isValid) return end
    const knownEnd = this.#endByStart.get(start)
    this.#endByStart.set(start, end)
    return knownEnd !== undefined && distance(knownEnd, end) <= 0 ? knownEnd : start
  }

  clear(): void {
    this.#endByStart.clear()
  }
}
