/**
 * Tracks whether this node hears anybody on its network segment. Pure.
 *
 * A node whose cable is pulled sees the same as a node whose rivals have died, and both take the addresses. When they
 * meet again, the node that heard other stations meanwhile is the one that the clients have used.
 */
export class Contact {
  /** When the first frame after the last isolation arrived. */
  returnedMs = Number.NEGATIVE_INFINITY
  /** Set while nothing was heard since the start, or since a rival fell silent. */
  #isolatedFromMs: number | undefined = Number.NEGATIVE_INFINITY

  /** @param graceMs how long to wait for another station after a rival fell silent, and for rivals after a return */
  constructor(private readonly graceMs: number) {}

  /** Call this for any frame of another station. */
  heard(nowMs: number): void {
    if (nowMs >= (this.#isolatedFromMs ?? Number.POSITIVE_INFINITY)) this.returnedMs = nowMs
    this.#isolatedFromMs = undefined
  }

  lostRival(nowMs: number): void {
    this.#isolatedFromMs ??= nowMs + this.graceMs
  }

  get isInDoubt(): boolean {
    return this.#isolatedFromMs !== undefined
  }

  /** Stays true for a moment after the return, so that the rivals hear of the isolation. */
  isIsolated(nowMs: number): boolean {
    return nowMs >= (this.#isolatedFromMs ?? Number.POSITIVE_INFINITY) || nowMs - this.returnedMs < this.graceMs
  }
}
