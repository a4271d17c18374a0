/**
 * Rows of numbers by a key; the one that was not asked for longest gives way. It holds no object for a row: those would outlive a load,
 * and each keep a block of the heap from being given back.
 */
export class NumberRows {
  /** By the hash of the key, oldest first. */
  readonly #places = new Map<number, number>()
  /** Grows with the rows, because most event recorders have few. */
  #numbers = new Float64Array(0)
  readonly #maxRows: number
  readonly #width: number

  constructor(maxRows: number, width: number) {
    this.#maxRows = maxRows
    this.#width = width
  }

  /** To read and write until the next call; all zero when it is new. */
  of(key: string): Float64Array {
    const hash = hashOf(key)
    const known = this.#places.get(hash)
    this.#places.delete(hash)
    const place = known ?? this.#freePlace()
    this.#places.set(hash, place)
    if (place * this.#width >= this.#numbers.length) this.#grow(Math.min(this.#maxRows, 2 * (place + 1)))
    const row = this.#numbers.subarray(place * this.#width, (place + 1) * this.#width)
    return known === undefined ? row.fill(0) : row
  }

  #grow(rows: number): void {
    const numbers = new Float64Array(rows * this.#width)
    numbers.set(this.#numbers)
    this.#numbers = numbers
  }

  #freePlace(): number {
    if (this.#places.size < this.#maxRows) return this.#places.size
    const [oldest, place] = this.#places.entries().next().value!
    this.#places.delete(oldest)
    return place
  }
}

/** The 53 bits that a number holds: for where two texts that are taken for one do little harm. */
export const hashOf = (text: string): number => Number(Bun.hash.wyhash(text) >> 11n)
