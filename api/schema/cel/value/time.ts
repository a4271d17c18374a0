/** Timestamps and durations. Upstream: common/types/timestamp.go and duration.go of cel-go. */
import { parseDuration } from '../../form.ts'
import { zoneNamed } from '../../time-zone/zones.ts'
import { CelError, Duration, Timestamp, type Value } from './value.ts'

const second = 1_000_000_000n
/** Of the years 1 to 9999. */
const [firstSecond, lastSecond] = [-62135596800n, 253402300799n]

/** Rounds down, also before 1970. */
export function secondsOf(nanos: bigint): bigint {
  return (nanos - (((nanos % second) + second) % second)) / second
}

export function timestampOf(nanos: bigint, zone?: string): Timestamp | CelError {
  const seconds = secondsOf(nanos)
  if (seconds < firstSecond || seconds > lastSecond) return new CelError('timestamp overflow')
  return new Timestamp(nanos, zone)
}

export function durationOf(nanos: bigint): Duration | CelError {
  return BigInt.asIntN(64, nanos) === nanos ? new Duration(nanos) : new CelError('duration overflow')
}

export function durationFromText(text: string): Duration | undefined {
  const nanos = parseDuration(text)
  return nanos === undefined ? undefined : new Duration(BigInt(Math.round(nanos)))
}

/** RFC 3339. */
export function timestampFromText(text: string): Timestamp | CelError | undefined {
  const match = /^(\d{4}-\d\d-\d\dT(\d\d):(\d\d):(\d\d))(?:[.,](\d+))?(Z|[+-]\d\d:\d\d)$/.exec(text)
  if (!match) return undefined
  const [, date, hours, minutes, seconds, fraction = '', zone] = match
  const ms = Date.parse(`${date}Z`)
  // JavaScript takes 31 February and 24:00.
  if (Number.isNaN(ms) || Number(hours) > 23 || Number(minutes) > 59 || Number(seconds) > 59) return undefined
  if (!new Date(ms).toISOString().startsWith(date!)) return undefined
  const offset = zone === 'Z' ? 0 : offsetOf(zone!)!
  const nanos = BigInt(ms) * 1_000_000n + BigInt(fraction.slice(0, 9).padEnd(9, '0')) - BigInt(offset) * 60n * second
  return timestampOf(nanos, offset === 0 ? undefined : zone)
}

/** Minutes east of Greenwich; undefined too where they would lead out of all calendars. */
function offsetOf(zone: string): number | undefined {
  const match = /^([+-]?)(\d{1,5}):(\d{1,5})$/.exec(zone)
  if (!match) return undefined
  const minutes = Number(match[2]) * 60 + Number(match[3])
  return match[1] === '-' ? -minutes : minutes
}

const fractionOf = (nanos: bigint) => {
  const digits = String(nanos).padStart(9, '0')
  let end = 9
  while (end > 0 && digits[end - 1] === '0') end--
  return end === 0 ? '' : `.${digits.slice(0, end)}`
}

export function timestampText({ nanos, zone }: Timestamp): string {
  const local = nanos + BigInt(zone === undefined ? 0 : offsetOf(zone)!) * 60n * second
  const seconds = secondsOf(local)
  const date = new Date(Number(seconds) * 1000).toISOString().slice(0, 19)
  return `${date}${fractionOf(local - seconds * second)}${zone ?? 'Z'}`
}

export function durationText({ nanos }: Duration): string {
  const size = nanos < 0n ? -nanos : nanos
  return `${nanos < 0n ? '-' : ''}${size / second}${fractionOf(size % second)}s`
}

/** Of a time in a zone, by what the functions are called. */
const parts: Record<string, (time: Date) => number> = {
  getFullYear: (time) => time.getUTCFullYear(),
  getMonth: (time) => time.getUTCMonth(),
  getDate: (time) => time.getUTCDate(),
  getDayOfMonth: (time) => time.getUTCDate() - 1,
  getDayOfWeek: (time) => time.getUTCDay(),
  getDayOfYear: (time) => {
    const start = new Date(time)
    start.setUTCMonth(0, 1)
    return Math.round((time.getTime() - start.getTime()) / 86_400_000)
  },
  getHours: (time) => time.getUTCHours(),
  getMinutes: (time) => time.getUTCMinutes(),
  getSeconds: (time) => time.getUTCSeconds(),
  getMilliseconds: (time) => time.getUTCMilliseconds(),
}

const divisors: Record<string, bigint> = {
  getHours: 3600n * second,
  getMinutes: 60n * second,
  getSeconds: second,
  getMilliseconds: 1_000_000n,
}

export const timeParts = Object.keys(parts)

export function timePart(name: string, value: Value, zone?: Value): Value {
  if (value instanceof Duration) return value.nanos / divisors[name]!
  const { nanos } = value as Timestamp
  const ms = Number(secondsOf(nanos)) * 1000 + Number((((nanos % second) + second) % second) / 1_000_000n)
  if (zone === undefined) return BigInt(parts[name]!(new Date(ms)))
  const offset = zoneOffset(zone as string, ms)
  return offset === undefined
    ? new CelError(`unknown time zone ${zone as string}`)
    : BigInt(parts[name]!(new Date(ms + offset)))
}

/** Milliseconds east of Greenwich at that time. */
function zoneOffset(zone: string, ms: number): number | undefined {
  if (zone.includes(':')) {
    const minutes = offsetOf(zone)
    return minutes === undefined ? undefined : minutes * 60_000
  }
  return zone === '' ? 0 : zoneNamed(zone)?.(ms)
}
