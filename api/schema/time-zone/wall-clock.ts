/** Converts between instants and what a zone's clocks show. A `wall` is such a reading in milliseconds, as if it were UTC. Pure. */
import type { Zone } from './zone.ts'

export interface LocalTime {
  year: number
  /** 1 is January. */
  month: number
  day: number
  hour: number
  minute: number
  /** 0 is Sunday. */
  weekday: number
}

export function localTimeOf(timeMs: number, zone: Zone): LocalTime {
  const wall = new Date(timeMs + zone(timeMs))
  return {
    year: wall.getUTCFullYear(),
    month: wall.getUTCMonth() + 1,
    day: wall.getUTCDate(),
    hour: wall.getUTCHours(),
    minute: wall.getUTCMinutes(),
    weekday: wall.getUTCDay(),
  }
}

const dayMs = 86_400_000

/**
 * When clocks show `wall`: one instant, or two in their order if the clocks are set back over it. If the clocks skip it, the instant at
 * which they would have shown it.
 */
export function instantsOf(wall: number, zone: Zone): number[] {
  const candidates = [...new Set([wall - zone(wall - dayMs), wall - zone(wall + dayMs)])]
  const exact = candidates.filter((timeMs) => timeMs + zone(timeMs) === wall)
  return exact.length > 0 ? exact : [Math.max(...candidates)]
}

export const isSkipped = (wall: number, zone: Zone): boolean =>
  instantsOf(wall, zone).every((timeMs) => timeMs + zone(timeMs) !== wall)
