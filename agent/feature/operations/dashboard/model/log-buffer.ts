export interface LogLine {
  /** RFC 3339 with nine fractional digits, so that sorting the text sorts by time. */
  time: string
  source: string
  text: string
  id: number
}

export const maxLogLines = 20_000
/** A longer line goes on in the next. */
const maxLineLength = 4096

/** Without the codes for colours. */
function plain(text: string): string {
  const [first, ...coded] = text.split('\u001b[')
  return first + coded.map((part) => part.replace(/^[\d;?]*[A-Za-z]/, '')).join('')
}

function fullTime(stamp: string): string {
  const [seconds, fraction = ''] = stamp.slice(0, -1).split('.')
  return `${seconds}.${fraction.padEnd(9, '0')}Z`
}

/** The newest lines of many logs, in the order of their times. Pure. */
export class LogBuffer {
  #lines: LogLine[] = []
  #count = 0
  readonly #newest = new Map<string, string>()

  /** The time from which an interrupted log must be read again. */
  newestOf(source: string): string | undefined {
    return this.#newest.get(source)
  }

  /** Returns a function that consumes one read of a timestamped log in chunks. Lines from earlier reads are skipped. */
  reader(source: string): (piece: string) => void {
    const known = this.#newest.get(source) ?? ''
    let time = known
    let rest = ''
    const add = (line: string) => {
      const stamp = /^\d{4}-[\d:T.-]+Z /.exec(line)?.[0] ?? ''
      if (stamp) time = fullTime(stamp.trim())
      if (line === '' || (known !== '' && time <= known)) return
      this.#newest.set(source, time)
      const text = plain(line.slice(stamp.length))
      for (let at = 0; at === 0 || at < text.length; at += maxLineLength) {
        this.#lines.push({ time, source, text: text.slice(at, at + maxLineLength), id: this.#count++ })
      }
    }
    return (piece) => {
      const lines = (rest + piece).split('\n')
      rest = lines.at(-1)!.length > maxLineLength ? '' : lines.pop()!
      lines.forEach(add)
      if (this.#lines.length > 2 * maxLogLines) this.lines()
    }
  }

  lines(): LogLine[] {
    this.#lines = this.#lines.sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0)).slice(-maxLogLines)
    return [...this.#lines]
  }
}
