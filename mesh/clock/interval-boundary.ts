/** A timer that fires slightly early must not be scheduled for the same boundary again. */
const earlyMs = 500

/**
 * Milliseconds until the clock reaches the next multiple of the interval. Timers that use this fire at the same
 * moments.
 */
export function msUntilNextInterval(nowMs: number, intervalMs: number): number {
  const restMs = intervalMs - (nowMs % intervalMs)
  return restMs < Math.min(earlyMs, intervalMs / 2) ? restMs + intervalMs : restMs
}

/**
 * The delay for periodic local work. Waking an idle process costs more than most such work, so timers share the
 * multiples of their intervals. These are of the process's own clock: nodes do not all work at the same moment.
 */
export const msUntilNextTick = (intervalMs: number): number =>
  Math.ceil(msUntilNextInterval(performance.now(), intervalMs))

/** The interval of the sweep: the one tick on which safety nets look for what events have missed. */
export const sweepMs = 60_000

export const msUntilNextSweep = (): number => msUntilNextTick(sweepMs)
