/**
 * A forwarded proposal can wait in a cut link for long after its request has failed, and its author may be revoked meanwhile.
 * Its number therefore carries an expiry time. A number below 2^52 has none.
 */

const expiringBase = 2 ** 52
/** Far more than a node has waiting at once. */
const counters = 2 ** 20
/** For differences between the nodes' cluster time. */
const toleranceMs = 2000
/** 32 kbit/s. A large write on a slow line arrives after its deadline each time, and would otherwise never be committed. */
const slowBytesPerMs = 4

/** `deadlineMs` is in cluster time. `sizeBytes` includes what waits in the link before the proposal. */
export function expiringNumber(counter: number, deadlineMs: number, sizeBytes: number): number {
  const seconds = Math.ceil((deadlineMs + toleranceMs + sizeBytes / slowBytesPerMs) / 1000)
  return seconds > 0 && seconds < 2 ** 32 ? expiringBase + seconds * counters + (counter % counters) : counter
}

export function isExpired(number: number, nowMs: number): boolean {
  return number >= expiringBase && Math.floor((number - expiringBase) / counters) * 1000 < nowMs
}
