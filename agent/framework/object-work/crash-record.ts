import { closeSync, constants, ftruncateSync, openSync, readFileSync, writeSync } from 'node:fs'

export const markLength = 16
const noMark = '-'.repeat(markLength)
/** An object that kills the agent does so again soon after the restart. */
const markingMs = 10 * 60_000
/** Beyond this number, the earliest culprit is tried again. */
const maxCulprits = 128

/**
 * A file that tells the next agent on which object this one died. Its lines are the mark of the current work, the kernel's
 * boot ID (empty after a graceful stop), and the marks of earlier culprits.
 *
 * Work is marked only after a crash, so a healthy node writes the file only when it starts and stops. The file is never
 * synced: the page cache outlives the process, and a mark from another boot is ignored, because the power may have failed.
 */
export class CrashRecord {
  readonly culprits: readonly string[]
  readonly #descriptor: number
  readonly #marksUntilMs: number

  /** Throws if the file cannot be opened. */
  constructor(path: string, bootId: string) {
    this.#descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600)
    const [mark = noMark, lastBootId, ...earlier] = readFileSync(path, 'latin1').split('\n')
    const hasCrashed = lastBootId === bootId
    this.culprits = [...earlier, hasCrashed ? mark : noMark]
      .filter((one) => /^[0-9a-f]{16}$/.test(one))
      .slice(-maxCulprits)
    this.#marksUntilMs = hasCrashed ? performance.now() + markingMs : 0
    this.#write([noMark, bootId, ...this.culprits].join('\n'), true)
  }

  during<T>(markOf: () => string, work: () => T): T {
    if (performance.now() >= this.#marksUntilMs) return work()
    this.#write(markOf())
    try {
      return work()
    } finally {
      this.#write(noMark)
    }
  }

  close(): void {
    this.#write([noMark, '', ...this.culprits].join('\n'), true)
    closeSync(this.#descriptor)
  }

  #write(text: string, isWhole = false): void {
    try {
      writeSync(this.#descriptor, text, 0)
      if (isWhole) ftruncateSync(this.#descriptor, text.length)
    } catch {
      // A full or failing disk has its own warning, and must not stop the work.
    }
  }
}
