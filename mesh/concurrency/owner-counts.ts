/** How much each owner holds. An owner that holds nothing takes no memory. */
export class OwnerCounts {
  readonly #counts = new Map<string, number>()

  of(owner: string): number {
    return this.#counts.get(owner) ?? 0
  }

  /** A negative amount releases. */
  add(owner: string, amount: number): void {
    const count = this.of(owner) + amount
    if (count === 0) this.#counts.delete(owner)
    else this.#counts.set(owner, count)
  }
}
