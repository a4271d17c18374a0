const pageLength = 1024

/** An ordered map from small integers to positive 32-bit integers. A `Map` would need ten times the memory. */
export class NumberMap {
  size = 0
  readonly #pages: (Uint32Array | undefined)[] = []

  /** 0 if the key is absent. */
  get(key: number): number {
    return this.#pages[Math.floor(key / pageLength)]?.[key % pageLength] ?? 0
  }

  /** The value 0 deletes the key. */
  set(key: number, value: number): void {
    const index = Math.floor(key / pageLength)
    this.size += Math.sign(value) - Math.sign(this.get(key))
    this.#pages[index] ??= new Uint32Array(pageLength)
    this.#pages[index][key % pageLength] = value
  }

  /** The first key at or after `from`, or Infinity. */
  next(from: number): number {
    for (let index = Math.floor(from / pageLength); index < this.#pages.length; index++) {
      const page = this.#pages[index]
      for (let at = Math.max(0, from - index * pageLength); page && at < pageLength; at++)
        if (page[at] !== 0) return index * pageLength + at
    }
    return Infinity
  }

  *keys(): Generator<number> {
    for (let key = this.next(0); key !== Infinity; key = this.next(key + 1)) yield key
  }
}

/** Groups ascending numbers into runs without gaps. */
export function runsOf(numbers: Iterable<number>, maxCount = Infinity): { first: number; count: number }[] {
  const runs: { first: number; count: number }[] = []
  for (const number of numbers) {
    const last = runs.at(-1)
    if (last && last.first + last.count === number && last.count < maxCount) last.count++
    else runs.push({ first: number, count: 1 })
  }
  return runs
}
