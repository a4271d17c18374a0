import { durationMs } from '../../../framework/duration.ts'

/** The ConfigMap that holds a cluster's schedule. It comes back with a restore, so that nothing is removed by the default. */
export const scheduleObject = { namespace: 'kube-system', name: 'skein-snapshots' }

export const scheduleByDefault = { every: '1d', keep: '7' }

export interface Schedule {
  /** Undefined: none is taken by itself. */
  everyMs?: number
  /** On each node that keeps some, and in each destination. */
  keep: number
}

/** From the ConfigMap's data. Throws with what is expected. */
export function parseSchedule(data: Readonly<Record<string, string>> = {}): Schedule {
  const { every, keep, ...others } = { ...scheduleByDefault, ...data }
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) throw new Error(`${unknown}: expected only every and keep`)
  const count = /^\d{1,4}$/.test(keep.trim()) ? Number(keep) : 0
  if (count < 1 || count > 1000) throw new Error(`keep ${keep}: expected a number from 1 to 1000`)
  if (every.trim() === 'never') return { keep: count }
  const everyMs = durationMs(every.trim()) ?? 0
  if (everyMs >= 10_000 && everyMs <= 366 * 24 * 3600_000) return { everyMs, keep: count }
  throw new Error(`every ${every}: expected never, or from 10s to 366d, such as 6h`)
}
