import { goDurationMs } from '../form.ts'
import { instantsOf, type LocalTime, localTimeOf } from '../time-zone/wall-clock.ts'
import type { Zone } from '../time-zone/zone.ts'
import { zoneNamed } from '../time-zone/zones.ts'

/**
 * Cron schedules of five fields, and `@hourly` and its like.
 * Source: github.com/robfig/cron/v3 (parser.go, spec.go), which upstream uses, and its documentation.
 */
export interface Schedule {
  minutes: ReadonlySet<number>
  hours: ReadonlySet<number>
  days: ReadonlySet<number>
  months: ReadonlySet<number>
  weekdays: ReadonlySet<number>
  /** `*` or `?`: then only the other one of days and weekdays counts; else either of them is enough. */
  isAnyDay: boolean
  isAnyWeekday: boolean
  /** `@every`: a fixed distance instead. */
  everyMs?: number
}

const monthNames = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
const weekdayNames = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']
const named: Record<string, string> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
}
const every = '@every '
const minuteMs = 60_000
const hourMs = 3_600_000
/** A schedule like 30 February never comes. */
const farthestYears = 5

/** Throws an Error that says what is wrong. */
export function parseSchedule(text: string): Schedule {
  const trimmed = text.trim()
  if (trimmed.startsWith(every)) {
    const period = trimmed.slice(every.length).trim()
    const periodMs = goDurationMs(period)
    if (periodMs === undefined) throw new Error(`failed to parse duration: ${every}${period}`)
    return { ...parseFields('* * * * *'), everyMs: Math.max(1000, Math.floor(periodMs / 1000) * 1000) }
  }
  if (trimmed.startsWith('@') && !Object.hasOwn(named, trimmed)) throw new Error(`unrecognized descriptor: ${trimmed}`)
  return parseFields(named[trimmed] ?? trimmed)
}

function parseFields(text: string): Schedule {
  const fields = text.split(/\s+/).filter((field) => field !== '')
  if (fields.length !== 5) throw new Error(`expected exactly 5 fields, found ${fields.length}: [${text}]`)
  const [minute, hour, day, month, weekday] = fields as [string, string, string, string, string]
  const isAny = (field: string) => field.split(',').some((part) => /^[*?](\/1)?$/.test(part))
  return {
    minutes: parseField(minute, 0, 59, []),
    hours: parseField(hour, 0, 23, []),
    days: parseField(day, 1, 31, []),
    months: parseField(month, 1, 12, monthNames, 1),
    weekdays: parseField(weekday, 0, 6, weekdayNames),
    isAnyDay: isAny(day),
    isAnyWeekday: isAny(weekday),
  }
}

function parseField(text: string, least: number, most: number, names: string[], firstName = 0): Set<number> {
  const values = new Set<number>()
  const number = (word: string): number => {
    const name = names.indexOf(word.toLowerCase())
    if (name >= 0) return name + firstName
    if (!/^\d+$/.test(word)) throw new Error(`failed to parse number: ${word} in ${text}`)
    return Number(word)
  }
  for (const part of text.split(',').filter((each) => each !== '')) {
    const [range = '', step, ...rest] = part.split('/')
    if (rest.length > 0) throw new Error(`too many slashes: ${part}`)
    const stepSize = step === undefined ? 1 : number(step)
    if (stepSize === 0) throw new Error(`step of range should be a positive number: ${part}`)
    const bounds = range.split('-')
    if (bounds.length > 2) throw new Error(`too many hyphens: ${part}`)
    const isAny = range === '*' || range === '?'
    const from = isAny ? least : number(bounds[0]!)
    const isOpen = isAny || (bounds.length === 1 && step !== undefined)
    const to = isOpen ? most : number(bounds.at(-1)!)
    if (from < least) throw new Error(`beginning of range (${from}) below minimum (${least}): ${part}`)
    if (to > most) throw new Error(`end of range (${to}) above maximum (${most}): ${part}`)
    if (from > to) throw new Error(`beginning of range (${from}) beyond end of range (${to}): ${part}`)
    for (let value = from; value <= to; value += stepSize) values.add(value)
  }
  return values
}

/**
 * The first time after `afterMs` at which the clocks of the zone show what the schedule says; undefined when there is
 * none within years. An hour that daylight saving skips has no times, one that comes twice has them twice.
 *
 * @param timeZone a name that `isTimeZone` accepts; default UTC
 */
export function nextTimeMs(schedule: Schedule, afterMs: number, timeZone = 'UTC'): number | undefined {
  if (schedule.everyMs !== undefined) return Math.floor(afterMs / 1000) * 1000 + schedule.everyMs
  const zone = zoneNamed(timeZone)!
  let timeMs = (Math.floor(afterMs / minuteMs) + 1) * minuteMs
  const lastYear = new Date(timeMs).getUTCFullYear() + farthestYears
  for (;;) {
    const local = localTimeOf(timeMs, zone)
    if (local.year > lastYear) return undefined
    if (!schedule.months.has(local.month)) timeMs = startOfDay(local.year, local.month + 1, 1, timeMs, zone)
    else if (!matchesDay(schedule, local)) {
      timeMs = startOfDay(local.year, local.month, local.day + 1, timeMs, zone)
    } else if (!schedule.hours.has(local.hour)) timeMs += hourMs - local.minute * minuteMs
    else if (!schedule.minutes.has(local.minute)) timeMs += untilMinute(schedule.minutes, local.minute) * minuteMs
    else return timeMs
  }
}

/** Minutes until the next one that matches, or until the hour is over. */
function untilMinute(minutes: ReadonlySet<number>, minute: number): number {
  let next = minute + 1
  while (next < 60 && !minutes.has(next)) next++
  return next - minute
}

/** Months and days may be beyond their end: they run over into the next. */
function startOfDay(year: number, month: number, day: number, afterMs: number, zone: Zone): number {
  const midnight = Date.UTC(year, month - 1, day)
  const later = instantsOf(midnight, zone).filter((timeMs) => timeMs > afterMs)
  return later.length > 0 ? Math.min(...later) : afterMs + hourMs
}

function matchesDay({ days, weekdays, isAnyDay, isAnyWeekday }: Schedule, time: LocalTime): boolean {
  const isDay = days.has(time.day)
  const isWeekday = weekdays.has(time.weekday)
  return isAnyDay || isAnyWeekday ? isDay && isWeekday : isDay || isWeekday
}
