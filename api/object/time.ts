/** The last second of RFC 3339, whose years have four digits. */
const lastMs = Date.UTC(9999, 11, 31, 23, 59, 59)

/** A write asks for the current second several times. */
let formatted = { second: Number.NaN, text: '' }

/** RFC 3339 with seconds, the form of metav1.Time; what is later than it can tell is its last second. */
export function timestamp(ms: number): string {
  const second = Math.floor(Math.min(ms, lastMs) / 1000)
  if (second !== formatted.second)
    formatted = { second, text: `${new Date(second * 1000).toISOString().slice(0, 19)}Z` }
  return formatted.text
}

/** RFC 3339 with microseconds, the form of metav1.MicroTime. `fraction`: digits of the second, where more are known. */
export function microTimestamp(ms: number, fraction?: string): string {
  const [seconds, millis] = new Date(ms).toISOString().slice(0, -1).split('.') as [string, string]
  return `${seconds}.${(fraction ?? millis).padEnd(6, '0').slice(0, 6)}Z`
}

/** Milliseconds since the epoch; NaN when absent. */
export function millisOf(time: string | undefined): number {
  return time === undefined ? Number.NaN : Date.parse(time)
}
