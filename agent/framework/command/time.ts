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

export const isBareDate = (text: string): boolean => /^\d{4}-\d\d-\d\d$/.test(text)

const weekdays = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday']

/** Parses `14:00`, `yesterday`, `yesterday 14:00` or `tuesday 14:00`. A weekday is the last one before today. */
function dayTimeMs(words: string, now: Date): number | undefined {
  const match = /^(?:([a-z]+)\b ?)?(?:(\d{1,2}):(\d{2})(?::([0-5]\d))?)?$/.exec(words)
  if (match === null || words === '') return undefined
  const [, day = 'today', hours = '0', minutes = '0', seconds = '0'] = match
  if (Number(hours) > 23 || Number(minutes) > 59) return undefined
  const weekday = weekdays.indexOf(day)
  const daysAgo = weekday < 0 ? ['today', 'yesterday'].indexOf(day) : ((now.getDay() - weekday + 6) % 7) + 1
  if (daysAgo < 0) return undefined
  const date = now.getDate() - daysAgo
  return new Date(now.getFullYear(), now.getMonth(), date, Number(hours), Number(minutes), Number(seconds)).getTime()
}

/** A date without a time means local midnight. `Date.parse` alone would take it as UTC. */
function dateMs(text: string): number | undefined {
  const match = /^(\d{4}-\d{2}-\d{2})(?:[T ](\d{2}:\d{2}.*))?$/i.exec(text)
  // Date.parse turns 30 February into a day of March.
  if (match === null || !new Date(match[1]!).toJSON()?.startsWith(match[1]!)) return undefined
  return Date.parse(`${match[1]}T${match[2]?.replace(' ', '') ?? '00:00'}`)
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
  return Date.parse(`${day} ${months[month]} ${year} ${time.join(' ') || '00:00'}`)
}
