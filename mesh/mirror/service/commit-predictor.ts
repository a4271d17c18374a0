/** A wrong guess costs one sync, so the pattern must have held this many times. */
const requiredRepeats = 3

/** Recognizes a program that flushes after each write, as a database does with its log. */
export class CommitPredictor {
  #writes = 0
  #repeats = 0

  /** Returns whether a flush will probably follow. */
  wrote(): boolean {
    return ++this.#writes === 1 && this.#repeats >= requiredRepeats
  }

  flushed(): void {
    if (this.#writes > 0) this.#repeats = this.#writes === 1 ? this.#repeats + 1 : 0
    this.#writes = 0
  }
}
