import {
  type EvictionSignal,
  type PressureCondition,
  signals,
  type Threshold,
  thresholdQuantity,
} from '../model/eviction-thresholds.ts'

export interface Observation {
  available: number
  capacity: number
}

export type Observations = ReadonlyMap<EvictionSignal, Observation>

/** The state carried over from earlier observations. */
export interface ThresholdHistory {
  /** Since when a threshold has been met without a break, by its text. */
  metSinceMs: ReadonlyMap<string, number>
  /** When each condition was last true by what was seen. */
  seenMs: ReadonlyMap<PressureCondition, number>
}

export const emptyThresholdHistory: ThresholdHistory = { metSinceMs: new Map(), seenMs: new Map() }

/** Upstream's evictionPressureTransitionPeriod: a condition stays this long after it was last true. */
const transitionMs = 5 * 60_000
/** For a disk that has twice its thresholds free. A database cannot fail over to a node with the condition. */
const clearedDiskTransitionMs = 60_000

export interface PressureEvaluation {
  watched: ThresholdHistory
  conditions: PressureCondition[]
  /** What is to be reclaimed now: the most urgent alone. */
  starved?: { threshold: Threshold; least: number; available: number }
}

/** A figure that cannot be is no reason to end anybody's work. */
function isSound({ available, capacity }: Observation): boolean {
  return Number.isFinite(available) && available >= 0 && capacity > 0 && available <= capacity
}

/**
 * Evaluates the thresholds against the observations. Upstream: the eviction manager's synchronize, without the actions.
 */
export function evaluatePressure(
  thresholds: readonly Threshold[],
  observations: Observations,
  before: ThresholdHistory,
  nowMs: number,
): PressureEvaluation {
  const metSinceMs = new Map<string, number>()
  const seenMs = new Map(before.seenMs)
  const due: NonNullable<PressureEvaluation['starved']>[] = []
  let isDiskCleared = true
  for (const threshold of thresholds) {
    const observed = observations.get(threshold.signal)
    if (!observed || !isSound(observed)) continue
    const least = thresholdQuantity(threshold, observed.capacity)
    if (signals[threshold.signal].condition === 'DiskPressure' && observed.available < 2 * least) isDiskCleared = false
    if (observed.available >= least) continue
    const key = JSON.stringify(threshold)
    const sinceMs = before.metSinceMs.get(key) ?? nowMs
    metSinceMs.set(key, sinceMs)
    seenMs.set(signals[threshold.signal].condition, nowMs)
    if (nowMs - sinceMs >= threshold.graceMs) due.push({ threshold, least, available: observed.available })
  }
  if (isDiskCleared && nowMs - (seenMs.get('DiskPressure') ?? nowMs) >= clearedDiskTransitionMs)
    seenMs.delete('DiskPressure')
  // Without memory the kernel ends what it likes.
  due.sort((a, b) => urgency(a.threshold) - urgency(b.threshold))
  return {
    watched: { metSinceMs, seenMs },
    conditions: [...seenMs].filter(([, atMs]) => nowMs - atMs < transitionMs).map(([condition]) => condition),
    starved: due[0],
  }
}

const urgency = ({ signal }: Threshold): number => (signal === 'memory.available' ? 0 : 1)

/** When a disk threshold will be reached, if the disk keeps filling as it did between two observations. */
export function msUntilShortage(
  thresholds: readonly Threshold[],
  before: Observations,
  now: Observations,
  elapsedMs: number,
): number {
  const times = thresholds.map((threshold) => {
    const [earlier, later] = [before.get(threshold.signal), now.get(threshold.signal)]
    if (!earlier || !later || signals[threshold.signal].condition !== 'DiskPressure') return Number.POSITIVE_INFINITY
    const [used, left] = [
      earlier.available - later.available,
      later.available - thresholdQuantity(threshold, later.capacity),
    ]
    return used > 0 && left >= 0 ? (left / used) * elapsedMs : Number.POSITIVE_INFINITY
  })
  return Math.min(...times)
}
