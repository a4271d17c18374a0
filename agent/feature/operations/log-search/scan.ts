import { type Block, blockBytes, blocksFromEnd, readBufferBytes } from '../../../worker/log/blocks.ts'
import { firstTimeUs, type ListLogFiles, type LogFile, openLogFile } from '../../../worker/log/log-file.ts'
import { parseLogLine, timeUsAt } from '../../../worker/log/log-line.ts'
import type { LogGap } from '../../../worker/log/lost-logs.ts'
import { NewestLines } from './newest-lines.ts'
import type { NodeLine, ScanSummary } from './peer-rpc.ts'
import { type Query, selectsPod } from './query.ts'
import { matchingLines, soughtBytes } from './text-match.ts'

/** The embedded runtime splits longer lines. Those of another runtime are cut. */
const maxLineBytes = 16 * 1024
const maxListings = 5
const newline = 0x0a
const decoder = new TextDecoder()

/** How much of each file the earlier scans of a search have covered, by the file's ID. */
export type Positions = Map<string, number>

/** One pass over this node's log files, from the newest lines back, until it has enough lines or no time. */
export class Scan {
  readonly #found: NewestLines<NodeLine>
  readonly #sought: Buffer
  readonly #summary: ScanSummary = { hasLogs: false, isTimedOut: false, damagedFiles: 0 }
  #buffer: Buffer | undefined

  /** @param positions is updated, so that the next scan reads only new lines */
  constructor(
    private readonly query: Query,
    private readonly positions: Positions,
    private readonly mustStop: () => boolean,
  ) {
    this.#found = new NewestLines(query.tail)
    this.#sought = soughtBytes(query.text ?? '')
  }

  /** The lines are the oldest first. */
  async run(listFiles: ListLogFiles): Promise<{ lines: NodeLine[]; summary: ScanSummary }> {
    const { query, positions } = this
    for (let listing = 1, hasMoved = true; hasMoved; listing++) {
      const { files: ofPods, gaps } = await listFiles((pod) => selectsPod(query, pod))
      for (const gap of gaps) this.#noteGap(gap)
      const files = ofPods.filter(({ container }) => (query.container ?? container) === container)
      this.#summary.hasLogs ||= files.length > 0
      const ids = new Set(files.map(({ id }) => id))
      for (const id of positions.keys()) if (!ids.has(id)) positions.delete(id)
      hasMoved = false
      for (const file of files.sort((a, b) => b.lastUs - a.lastUs)) {
        const position = await this.#scanFile(file, listing === maxListings)
        if (position === undefined) hasMoved = true
        else positions.set(file.id, position)
      }
    }
    const lines = this.#found.take()
    return { lines, summary: { ...this.#summary, cutoffUs: this.#found.cutoffUs } }
  }

  #noteGap({ container, firstUs, lastUs }: LogGap): void {
    const isSelected = container === '' || (this.query.container ?? container) === container
    if (!isSelected || lastUs < (this.query.sinceUs ?? 0) || this.#isTooNew(firstUs)) return
    const untilUs = Math.min(lastUs, this.query.untilUs ?? lastUs)
    this.#summary.purgedUntilUs = Math.max(this.#summary.purgedUntilUs ?? 0, untilUs)
  }

  /** Returns the file's new position, or undefined if the file was rotated, kept or deleted since it was listed. */
  async #scanFile(file: LogFile, isTooLate: boolean): Promise<number | undefined> {
    const floor = this.positions.get(file.id) ?? 0
    const isWanted = floor < file.sizeBytes && !this.#isTooOld(file.lastUs) && !this.#isTooNew(file.firstUs)
    if (!isWanted || this.#givesUp(isTooLate)) return Math.max(floor, file.sizeBytes)
    await using handle = await openLogFile(file.path).catch(() => undefined)
    if (!handle || (!file.isCompressed && (await firstTimeUs(handle)) !== file.firstUs)) return undefined
    this.#buffer ??= Buffer.allocUnsafeSlow(readBufferBytes)
    let position: number | undefined
    try {
      for await (const block of blocksFromEnd(handle, file, floor, this.#buffer)) {
        position ??= block.end
        const startUs = timeUsAt(block.lines, 0)
        if (startUs === undefined || !this.#isTooNew(startUs)) this.#scanBlock(block, file)
        if ((startUs !== undefined && this.#isTooOld(startUs)) || this.#givesUp()) break
      }
    } catch {
      // The summary reports it, and the other files are still of use.
      this.#summary.damagedFiles++
      return file.sizeBytes
    }
    // The runtime may be in the middle of writing a line.
    return file.isCompressed ? file.sizeBytes : (position ?? Math.max(floor, file.sizeBytes - blockBytes))
  }

  #scanBlock({ lines }: Block, { pod, container, attempt }: LogFile): void {
    for (const start of matchingLines(lines, this.#sought).reverse()) {
      const timeUs = timeUsAt(lines, start)
      if (timeUs === undefined || this.#isTooOld(timeUs) || this.#isTooNew(timeUs)) continue
      const line = parseLogLine(lines.subarray(start, lines.indexOf(newline, start)))
      if (!line) continue
      const text = decoder.decode(line.text.subarray(0, maxLineBytes)) + (line.text.length > maxLineBytes ? '...' : '')
      this.#found.add({ timeUs, pod: pod.name, container, restarts: attempt, stream: line.stream, text }, 'earlier')
    }
  }

  #isTooOld(timeUs: number): boolean {
    return timeUs < (this.query.sinceUs ?? 0) || timeUs <= (this.#found.cutoffUs ?? -1)
  }

  #isTooNew(timeUs: number): boolean {
    return timeUs > (this.query.untilUs ?? Number.POSITIVE_INFINITY)
  }

  #givesUp(isTooLate = false): boolean {
    this.#summary.isTimedOut ||= isTooLate || this.mustStop()
    return this.#summary.isTimedOut
  }
}
