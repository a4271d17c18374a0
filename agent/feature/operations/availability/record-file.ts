import { appendFile, mkdir, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import { AvailabilityRecord, type Change, observerId, parseTrack, type RecordedSubject, type Track } from './record.ts'

/** The file is rewritten when it has grown by this much. */
const compactAfterBytes = 1024 * 1024

/**
 * The record on disk: JSON lines that are appended, because most writes add little. A line is a part of a `Track`, or
 * `{"aliveMs":TIME}`, which says that the lines before it were true until that time.
 */
export class RecordFile {
  readonly record = new AvailabilityRecord()
  /** The latest time that the file confirms. */
  aliveMs = 0
  #unsaved: Track[] = []
  /** Infinite if the file must be rewritten. */
  #appendedBytes = 0

  private constructor(readonly path: string) {}

  /** Damaged lines are skipped. The time since the last line becomes unknown. */
  static async open(path: string): Promise<RecordFile> {
    const file = new RecordFile(path)
    const text = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return ''
      throw error
    })
    let unconfirmed: Track[] = []
    for (const line of text.split('\n')) {
      try {
        const value = JSON.parse(line)
        if (typeof value.aliveMs !== 'number') unconfirmed.push(parseTrack(value, ''))
        else {
          for (const track of unconfirmed) file.record.add(track)
          unconfirmed = []
          file.aliveMs = value.aliveMs
        }
      } catch {
        // A power cut can leave a part of the last write.
      }
    }
    const isClean = unconfirmed.length === 0 && text.endsWith('\n')
    file.#appendedBytes = isClean ? Math.max(0, text.length - file.#wholeText().length) : Infinity
    const last = file.record.last(observerId)
    if (last && last.cause !== 'stopped')
      file.set(observerId, undefined, { atMs: file.aliveMs, state: 'unknown', cause: 'interrupted' })
    return file
  }

  get hasUnsaved(): boolean {
    return this.#unsaved.length > 0 || this.#appendedBytes === Infinity
  }

  /** Records the change, if it is one. */
  set(id: string, subject: RecordedSubject | undefined, change: Change): void {
    if (!this.record.isNews(id, change)) return
    const isKnown = this.record.tracks.has(id)
    const part = { id, subject: isKnown ? undefined : subject, sinceMs: change.atMs, changes: [change] }
    if (this.record.add(part) && this.#appendedBytes !== Infinity) this.#unsaved.push(part)
  }

  /** After a failure, the next call rewrites the file. Calls must not overlap. */
  async save(nowMs: number): Promise<void> {
    const [parts, appendedBytes] = [this.#unsaved, this.#appendedBytes]
    this.#unsaved = []
    this.aliveMs = nowMs
    try {
      if (appendedBytes > compactAfterBytes) {
        const text = this.#wholeText()
        this.#appendedBytes = 0
        await mkdir(dirname(this.path), { recursive: true, mode: 0o700 })
        await writeAtomically(this.path, text)
      } else {
        const text = this.#textOf(parts)
        this.#appendedBytes += text.length
        await appendFile(this.path, text, { mode: 0o600, flush: parts.length > 0 })
      }
    } catch (error) {
      this.#unsaved = []
      this.#appendedBytes = Infinity
      throw error
    }
  }

  #wholeText(): string {
    return this.#textOf([...this.record.tracks.values()])
  }

  #textOf(tracks: readonly Track[]): string {
    return [...tracks, { aliveMs: this.aliveMs }].map((line) => `${JSON.stringify(line)}\n`).join('')
  }
}
