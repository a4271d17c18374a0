/** Reads the files in /usr/share/zoneinfo. Source: RFC 9636. Pure. */
import { type Zone, zoneWithChanges } from './zone.ts'

const headerBytes = 44
const dayMs = 86_400_000

/** Throws if the data is not a complete TZif file of version 2 or later. */
export function parseTzif(data: Buffer): Zone {
  if (!/^TZif[2-9]/.test(data.toString('latin1', 0, 5))) throw new Error('not a TZif file')
  // The first block has 32-bit times, and the second one repeats it with 64-bit times.
  const second = blockAt(data, 0, 4).end
  const { changeCount, end } = blockAt(data, second, 8)
  const times = second + headerBytes
  const indexes = times + changeCount * 8
  const offsetOf = (type: number): number => data.readInt32BE(indexes + changeCount + type * 6) * 1000
  const changesMs: number[] = []
  const offsetsMs = [offsetOf(0)]
  for (let at = 0; at < changeCount; at++) {
    changesMs.push(Number(data.readBigInt64BE(times + at * 8)) * 1000)
    offsetsMs.push(offsetOf(data.readUInt8(indexes + at)))
  }
  const footer = /^\n(.*)\n/.exec(data.toString('latin1', end))?.[1]
  if (footer === undefined) throw new Error('the TZif file is incomplete')
  return zoneWithChanges(changesMs, offsetsMs, footer === '' ? undefined : parseRule(footer))
}

function blockAt(data: Buffer, start: number, timeBytes: number): { changeCount: number; end: number } {
  const count = (index: number): number => data.readUInt32BE(start + 20 + index * 4)
  const [flagBytes, leapCount, changeCount] = [count(0) + count(1), count(2), count(3)]
  const bytes = changeCount * (timeBytes + 1) + count(4) * 6 + count(5) + leapCount * (timeBytes + 4) + flagBytes
  return { changeCount, end: start + headerBytes + bytes }
}

const rule =
  /^(?:[A-Za-z]+|<[^>]+>)([\d:+-]+)(?:(?:[A-Za-z]+|<[^>]+>)([\d:+-]+)?,([MJ\d.]+)(?:\/([\d:+-]+))?,([MJ\d.]+)(?:\/([\d:+-]+))?)?$/

function clockMs(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.replace(/^[+-]/, '').split(':').map(Number)
  return (text.startsWith('-') ? -1000 : 1000) * (hours * 3600 + minutes * 60 + seconds)
}

/** A POSIX rule such as `CET-1CEST,M3.5.0,M10.5.0/3`, whose offsets count westwards. */
function parseRule(text: string): Zone {
  const [, standard, summer, startDay, startTime = '2', endDay = '', endTime = '2'] = rule.exec(text) ?? []
  if (standard === undefined) throw new Error(`unknown time zone rule ${text}`)
  const standardMs = 0 - clockMs(standard)
  if (startDay === undefined) return () => standardMs
  const summerMs = summer === undefined ? standardMs + 3_600_000 : 0 - clockMs(summer)
  return (timeMs) => {
    const year = new Date(timeMs + standardMs).getUTCFullYear()
    const startMs = midnightOf(startDay, year) + clockMs(startTime) - standardMs
    const endMs = midnightOf(endDay, year) + clockMs(endTime) - summerMs
    const isSummer = startMs < endMs ? startMs <= timeMs && timeMs < endMs : startMs <= timeMs || timeMs < endMs
    return isSummer ? summerMs : standardMs
  }
}

/** `Mmonth.week.weekday`, where week 5 is the last; `Jday` from 1, which never counts 29 February; or a day from 0. */
function midnightOf(day: string, year: number): number {
  const [first = 0, week = 0, weekday = 0] = day.replace(/^[MJ]/, '').split('.').map(Number)
  if (day.startsWith('J')) return first < 60 ? Date.UTC(year, 0, first) : Date.UTC(year, 2, first - 59)
  if (!day.startsWith('M')) return Date.UTC(year, 0, first + 1)
  const monthMs = Date.UTC(year, first - 1)
  const timeMs = monthMs + (((weekday - new Date(monthMs).getUTCDay() + 7) % 7) + (week - 1) * 7) * dayMs
  return timeMs < Date.UTC(year, first) ? timeMs : timeMs - 7 * dayMs
}
