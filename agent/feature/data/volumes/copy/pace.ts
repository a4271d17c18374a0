/** When a volume that fails over to its copy is copied before its interval has passed. Pure. DESIGN.md explains the limits. */
import { acceptsLoss } from '../../../../../api/object/volume-kind.ts'

/** The fewest whole seconds at which one small commit a second writes less than 15 GB a day: `scripts/bench copy-writes`. */
export const shortestIntervalMs = 3000
/** An interval above this is a request for fewer copies. */
const limitedAboveSeconds = 10
/** A cycle may slow a database down while it runs, so it gets at most this share of the time. */
const maxTimeShare = 0.1

export function wantsEarlyCopies(spec: Parameters<typeof acceptsLoss>[0]): boolean {
  const { everySeconds, rateBytesPerSecond } = spec.policy
  return acceptsLoss(spec) && everySeconds <= limitedAboveSeconds && rateBytesPerSecond === undefined
}

/**
 * @param cycleMs from the start of the last check until every copy had confirmed its result
 * @param otherBusyVolumes of this primary's node, which wear the same disk
 */
export function earlyIntervalMs(cycleMs: number, otherBusyVolumes: number): number {
  return Math.max(shortestIntervalMs * (1 + otherBusyVolumes), cycleMs / maxTimeShare)
}
