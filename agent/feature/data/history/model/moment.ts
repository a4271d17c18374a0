import { parseTime, timeForms } from '../../../../framework/command/time.ts'
import type { Moment } from '../shared/kinds.ts'

export const momentForms = `a revision, ${timeForms}`

/** A time without a zone is in this machine's time zone. Returns undefined for invalid text. */
export function momentOf(text: string, now: Date): Moment | undefined {
  const words = text.trim().toLowerCase()
  if (/^\d+$/.test(words)) return Number.isSafeInteger(Number(words)) ? { revision: Number(words) } : undefined
  const timeMs = parseTime(text, now)
  return timeMs === undefined ? undefined : { timeMs }
}
