/** The size of one search's result. */
const maxResultBytes = 2 ** 20

/** The text as UTF-8, and an allowance for the other fields. */
const sizeOfLine = ({ text }: { text: string }): number => Buffer.byteLength(text) + 100

/** Collects the newest lines, within a number of lines and `maxResultBytes`. Pure. */
export class NewestLines<Line extends { timeUs: number; text: string }> {
  /** The time of the newest line that did not fit. No line before it is wanted. */
  cutoffUs: number | undefined
  #lines: Line[] = []
  #sizeBytes = 0

  constructor(private readonly maxLines: number) {}

  get isEmpty(): boolean {
    return this.#lines.length === 0
  }

  /** @param order its place among the added lines that have the same time */
  add(line: Line, order: 'earlier' | 'later'): void {
    if (order === 'earlier') this.#lines.push(line)
    else this.#lines.unshift(line)
    this.#sizeBytes += sizeOfLine(line)
    // The slack saves sorting for each line.
    if (this.#lines.length > this.maxLines * 1.25 || this.#sizeBytes > maxResultBytes * 1.25) this.#trim()
  }

  /** Another source has left out its lines up to this time, so earlier lines would hide a gap. */
  cutAt(timeUs: number): void {
    this.cutoffUs = Math.max(this.cutoffUs ?? timeUs, timeUs)
  }

  /** Removes the lines, and returns them, the oldest first. */
  take(): Line[] {
    this.#trim()
    this.#sizeBytes = 0
    return this.#lines.splice(0).reverse()
  }

  #trim(): void {
    const newestFirst = this.#lines.sort((a, b) => b.timeUs - a.timeUs)
    this.#lines = []
    this.#sizeBytes = 0
    for (const line of newestFirst) {
      const sizeBytes = this.#sizeBytes + sizeOfLine(line)
      const fits = this.#lines.length < this.maxLines && sizeBytes <= maxResultBytes
      if (!fits || line.timeUs < (this.cutoffUs ?? 0)) {
        this.cutAt(line.timeUs)
        return
      }
      this.#lines.push(line)
      this.#sizeBytes = sizeBytes
    }
  }
}
