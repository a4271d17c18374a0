import { instantsOf, localTimeOf } from '../../../api/schema/time-zone/wall-clock.ts'
import { localZone } from '../../../api/schema/time-zone/zones.ts'
import { flagDurationMs } from '../duration.ts'

export const timeForms = 'a duration such as -2h, or a time such as "yesterday 14:00" or "2026-01-31 08:00"'

/** Milliseconds since the epoch, or undefined for invalid text. A time without a zone is in this machine's time zone. */
export function parseTime(text: string, now: Date): number | undefined {
  const words = text.trim().toLowerCase()
  if (words === 'now') return now.getTime()
  const agoMs = flagDurationMs(words.replace(/^-| ago$/, ''))
  if (agoMs !== undefined) return now.getTime() - agoMs
  const timeMs = dayTimeMs(words, now) ?? dateMs(text.trim()) ?? writtenDateMs(words)
  return Number.isNaN(timeMs) ? undefined : timeMs
}

/** `wall` is what this machine's clocks show, as if it were UTC. */
const localMs = (wall: number): number => (Number.isNaN(wall) ? wall : instantsOf(wall, localZone())[0]!)

export const isBareDate = (text: string): boolean => /^\d{4}-\d\d-\d\d$/.test(text)

const weekdays = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday']

/** Parses `14:00`, `yesterday`, `yesterday 14:00` or `tuesday 14:00`. A weekday is the last one before today. */
function dayTimeMs(words: string, now: Date): number | undefined {
  const match = /^(?:([a-z]+)\b ?)?(?:(\d{1,2}):(\d{2})(?::([0-5]\d))?)?$/.exec(words)
  if (match === null || words === '') return undefined
  const [, day = 'today', hours = '0', minutes = '0', seconds = '0'] = match
  if (Number(hours) > 23 || Number(minutes) > 59) return undefined
  const [weekday, today] = [weekdays.indexOf(day), localTimeOf(now.getTime(), localZone())]
  const daysAgo = weekday < 0 ? ['today', 'yesterday'].indexOf(day) : ((today.weekday - weekday + 6) % 7) + 1
  if (daysAgo < 0) return undefined
  const date = today.day - daysAgo
  return localMs(Date.UTC(today.year, today.month - 1, date, Number(hours), Number(minutes), Number(seconds)))
}

/** A date without a time means local midnight. `Date.parse` alone would take it as UTC. */
function dateMs(text: string): number | undefined {
  const match = /^(\d{4}-\d{2}-\d{2})(?:[T ](\d{2}:\d{2}.*))?$/i.exec(text)
  // Date.parse turns 30 February into a day of March.
  if (match === null || !new Date(match[1]!).toJSON()?.startsWith(match[1]!)) return undefined
  const time = match[2]?.replace(' ', '') ?? '00:00'
  return /^[\d:.]+$/.test(time) ? localMs(Date.parse(`${match[1]}T${time}Z`)) : Date.parse(`${match[1]}T${time}`)
}

const months = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ')

/** The dashboard's English forms, such as `Jan 31, 2026, 8:00:05 PM` and `Saturday, 31 January 2026 20:00:05`. */
function writtenDateMs(text: string): number | undefined {
  const words = text.split(/[\s,]+/).filter((word) => !weekdays.includes(word))
  const [first = '', second = '', year = '', ...time] = words
  const [day, monthName] = /^\d/.test(first) ? [first, second] : [second, first]
  const month = months.indexOf(monthName.slice(0, 3))
  const isDate = month >= 0 && /^\d{4}$/.test(year) && new Date(Number(year), month, Number(day)).getMonth() === month
  if (!isDate || !/^(?:\d{1,2}:\d\d(?::\d\d)?(?: [ap]m)?)?$/.test(time.join(' '))) return undefined
  return localMs(Date.parse(`${day} ${months[month]} ${year} ${time.join(' ') || '00:00'} UTC`))
}
