/** When a protected volume is copied before its interval has passed. Pure. DESIGN.md explains the limits. */
import type { VolumeSpec } from '../../../../../api/object/volume-kind.ts'

/** The fewest whole seconds at which one small commit a second writes less than 15 GB a day: `scripts/bench copy-writes`. */
export const shortestIntervalMs = 3000
/** The interval of `skein-protected`. A longer one is a request for fewer copies. */
const protectedSeconds = 10
/** A cycle may slow a database down while it runs, so it gets at most this share of the time. */
const maxTimeShare = 0.1

export function wantsEarlyCopies({ mode, policy }: Pick<VolumeSpec, 'mode' | 'policy'>): boolean {
  const isLimited = policy.everySeconds > protectedSeconds || policy.rateBytesPerSecond !== undefined
  return mode === 'copied' && policy.failover === 'auto' && !isLimited
}

/**
 * @param cycleMs from the start of the last check until every copy had confirmed its result
 * @param otherBusyVolumes of this primary's node, which wear the same disk
 */
export function earlyIntervalMs(cycleMs: number, otherBusyVolumes: number): number {
  return Math.max(shortestIntervalMs * (1 + otherBusyVolumes), cycleMs / maxTimeShare)
}
