/** Maintenance windows and transfer hours, one on each line: `SITE DAYS HH:MM-HH:MM TIME_ZONE`. */

import { siteNamePattern } from '../../../api/object/site.ts'
import { isSkipped } from '../../../api/schema/time-zone/wall-clock.ts'
import { zoneNamed } from '../../../api/schema/time-zone/zones.ts'

export interface Window {
  /** `*` stands for all sites without a window of their own. */
  site: string
  /** The days on which it opens. Monday is 0. */
  days: number[]
  startMinute: number
  lengthMinutes: number
  timeZone: string
}

const dayNames = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']
const dayMinutes = 24 * 60
const minuteMs = 60_000
const modulo = (value: number, base: number): number => ((value % base) + base) % base

function parseDays(text: string): number[] | undefined {
  const days: number[] = []
  for (const range of (text === 'daily' ? 'mon-sun' : text).split(',')) {
    const [first = -1, last = first, extra] = range.split('-').map((name) => dayNames.indexOf(name))
    if (first < 0 || last < 0 || extra !== undefined) return undefined
    for (let step = 0; step <= modulo(last - first, 7); step++) days.push((first + step) % 7)
  }
  return days
}

function parseMinute(text: string): number | undefined {
  return /^(?:(?:[01]\d|2[0-3]):[0-5]\d|24:00)$/.test(text)
    ? Number(text.slice(0, 2)) * 60 + Number(text.slice(3))
    : undefined
}

export function parseWindow(line: string, reject: (message: string) => undefined): Window | undefined {
  const [site = '', dayText = '', times = '', timeZone, extra] = line.split(/\s+/)
  if (timeZone === undefined || extra !== undefined || (site !== '*' && !siteNamePattern.test(site))) {
    return reject(
      'expected a site or *, days, hours and a time zone, such as "shop-1 mon-fri 02:00-04:00 Europe/Berlin"',
    )
  }
  const days = parseDays(dayText.toLowerCase())
  if (!days) return reject('expected days such as daily, mon-fri or sat,sun')
  const [start, end, ...more] = times.split('-').map(parseMinute)
  if (start === undefined || end === undefined || start === end || more.length > 0) {
    return reject('expected two different times, such as 22:00-04:00')
  }
  if (!zoneNamed(timeZone)) return reject('expected a time zone such as Europe/Berlin or UTC')
  return { site, days, startMinute: start, lengthMinutes: modulo(end - start, dayMinutes) || dayMinutes, timeZone }
}

/** If the window contains this reading of the clocks, the reading at which it has opened. Both are in minutes, as if they were UTC. */
function openingMinute({ days, startMinute, lengthMinutes }: Window, minute: number): number | undefined {
  // 1 January 1970 was a Thursday.
  const elapsed = days.map((day) => modulo(minute - (day - 3) * dayMinutes - startMinute, 7 * dayMinutes))
  const since = Math.min(...elapsed)
  return since < lengthMinutes ? minute - since : undefined
}

function isOpen(window: Window, nowMs: number): boolean {
  const zone = zoneNamed(window.timeZone)!
  const openingWith = (offsetMs: number) => openingMinute(window, Math.floor((nowMs + offsetMs) / minuteMs))
  if (openingWith(zone(nowMs)) !== undefined) return true
  // A window that the clocks skip entirely opens when it would have opened without their change.
  const first = openingWith(zone(nowMs - dayMinutes * minuteMs))
  return (
    first !== undefined && [first, first + window.lengthMinutes - 1].every((one) => isSkipped(one * minuteMs, zone))
  )
}

/** A site without any window is always open. */
export function isWindowOpen(windows: readonly Window[], site: string, nowMs: number): boolean {
  const own = windows.filter((window) => window.site === site)
  const applying = own.length > 0 ? own : windows.filter((window) => window.site === '*')
  return applying.length === 0 || applying.some((window) => isOpen(window, nowMs))
}
