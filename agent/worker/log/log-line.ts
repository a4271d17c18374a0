/** One line of a CRI log file: `2026-01-02T03:04:05.678901234+01:00 stdout F text`, in the time zone of whoever wrote it. */
export interface LogLine {
  /** As written, with nanoseconds. */
  time: string
  stream: 'stdout' | 'stderr'
  /** The runtime cuts long lines; all pieces but the last are partial. */
  partial: boolean
  text: Uint8Array
}

const space = 0x20

/** Parses a line without its newline; undefined if it is malformed (a crash may leave half a line). */
export function parseLogLine(line: Uint8Array): LogLine | undefined {
  const first = line.indexOf(space)
  const second = line.indexOf(space, first + 1)
  const third = line.indexOf(space, second + 1)
  if (first < 20 || second < 0 || third < 0) return undefined
  const word = (from: number, to: number) =>
    Buffer.from(line.buffer, line.byteOffset + from, to - from).toString('latin1')
  const stream = word(first + 1, second)
  if (stream !== 'stdout' && stream !== 'stderr') return undefined
  const tags = word(second + 1, third).split(':')
  return { time: word(0, first), stream, partial: tags[0] === 'P', text: line.subarray(third + 1) }
}

/** The time of the line that begins at `start`, in microseconds since 1970. Undefined if it has none. */
export function timeUsAt(bytes: Buffer, start: number): number | undefined {
  const text = bytes.toString('latin1', start, start + 36)
  const [, seconds, fraction = '', zone] = /^([\d-]{10}T[\d:]{8})(?:\.(\d+))?(Z|[+-]\d\d:\d\d) /.exec(text) ?? []
  const timeUs = Date.parse(`${seconds}${zone}`) * 1000 + Number(fraction.slice(0, 6).padEnd(6, '0'))
  return Number.isNaN(timeUs) ? undefined : timeUs
}

export interface LineFormat {
  timestamps: boolean
  /** Earlier lines are omitted. */
  sinceMs?: number
  stdout?: boolean
  stderr?: boolean
}

/** Formats CRI log lines for output. It remembers whether the last piece was partial, so use one instance per log. */
export class LineFormatter {
  readonly #format: LineFormat
  #continues = false
  /** `sinceMs` formatted in the time zone of the latest lines. */
  #since = { zone: '', text: '' }

  constructor(format: LineFormat) {
    this.#format = format
  }

  format(raw: Uint8Array): Uint8Array | undefined {
    const line = parseLogLine(raw)
    if (!line) return undefined
    const { timestamps, sinceMs } = this.#format
    if (sinceMs !== undefined && this.#isBefore(line.time, sinceMs)) return undefined
    const parts: Uint8Array[] = []
    if (timestamps && !this.#continues) parts.push(Buffer.from(`${line.time} `))
    parts.push(line.text)
    if (!line.partial) parts.push(Buffer.from('\n'))
    this.#continues = line.partial
    return Buffer.concat(parts)
  }

  /** Timestamps in one zone sort as text, so `sinceMs` is reformatted only when the zone changes. */
  #isBefore(time: string, sinceMs: number): boolean {
    const zone = /(?:Z|[+-]\d\d:\d\d)$/.exec(time)?.[0] ?? 'Z'
    if (zone !== this.#since.zone) this.#since = { zone, text: localTime(sinceMs, zone) }
    return time < this.#since.text
  }
}

/** RFC 3339 to the millisecond, without its zone: it sorts before any CRI time of then or later in that zone. */
function localTime(ms: number, zone: string): string {
  const [, sign, hours, minutes] = /^([+-])(\d\d):(\d\d)$/.exec(zone) ?? []
  const offsetMinutes = sign === undefined ? 0 : Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes))
  return new Date(ms + offsetMinutes * 60_000).toISOString().slice(0, -1)
}
