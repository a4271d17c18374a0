import { readFile } from 'node:fs/promises'
import { replaceFile } from '../../../config/replace-file.ts'
import type { Counters } from './counter-rules.ts'
import { addUsage, type DayUsage, emptyUsage, maxDays, purposes, sumOf, totalOf, type Usage } from './usage.ts'

/** What is stored across restarts. */
export interface Ledger {
  /** Newest first. */
  days: DayUsage[]
  /** The reading that `days` includes. The kernel keeps counting while the agent is down, and after the last save. */
  counters: Counters
}

export const dateOf = (nowMs: number): string => new Date(nowMs).toISOString().slice(0, 10)

/** Adds usage to a day, and drops the oldest days. Pure. */
export function recorded(days: readonly DayUsage[], date: string, usage: Usage): DayUsage[] {
  const day = { date, ...emptyUsage() }
  addUsage(day, days.find((one) => one.date === date) ?? emptyUsage())
  addUsage(day, usage)
  // Days in the future, which a wrong clock left, are kept behind the others until they are the oldest entries.
  return [day, ...days.filter((one) => one.date !== date)].slice(0, maxDays)
}

/** The recorded days among the last `count`, newest first and always starting with today. Pure. */
export function lastDays(days: readonly DayUsage[], nowMs: number, count: number): DayUsage[] {
  const [oldest, today] = [dateOf(nowMs - (count - 1) * 86_400_000), dateOf(nowMs)]
  return recorded(days, today, emptyUsage())
    .filter(({ date }) => date >= oldest && date <= today)
    .sort((a, b) => (a.date < b.date ? 1 : -1))
}

/** A power cut loses at most this much of the readings. Saving more often would wear out flash storage. */
const maxUnsaved = { ms: 3 * 3600_000, bytes: 5e6 }

/** Also true if a counter has started again, because a restart could not continue from the saved reading. Pure. */
export function isSaveDue(saved: Ledger, current: Ledger, sinceSaveMs: number): boolean {
  const savedBytes = new Map(saved.days.map((day) => [day.date, totalOf(day)]))
  const unsavedBytes = current.days.reduce((sum, day) => sum + totalOf(day) - (savedBytes.get(day.date) ?? 0), 0)
  const wasReset = Object.entries(saved.counters).some(([key, bytes]) => (current.counters[key] ?? 0) < bytes)
  return sinceSaveMs >= maxUnsaved.ms || unsavedBytes >= maxUnsaved.bytes || wasReset
}

/** A missing or damaged file gives an empty ledger: statistics must not keep a node from starting. */
export async function readLedger(file: string): Promise<Ledger> {
  try {
    const { days, counters } = JSON.parse(await readFile(file, 'utf8')) as Ledger
    const numbers = [...days.flatMap((day) => purposes.map((one) => sumOf(day[one]))), ...Object.values(counters)]
    if (numbers.every(Number.isFinite)) return { days, counters }
  } catch {
    // The same as a file with wrong values.
  }
  return { days: [], counters: {} }
}

export function writeLedger(file: string, ledger: Ledger): Promise<void> {
  return replaceFile(file, `${JSON.stringify({ format: 1, ...ledger })}\n`)
}
