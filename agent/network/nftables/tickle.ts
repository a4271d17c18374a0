import { type Direction, sendSegments } from './raw-segments.ts'

/** The packet mark by which the Service table keeps a tickle out of connection tracking. */
export const tickleMark = 0x52000054
/** The conntrack mark of a flow whose packets the Service table answers with a reset. */
export const resetMark = 0x52000052

/**
 * A NAT router with Linux 6.1 or later forwards a segment whose two numbers are too old, but not one with a number that
 * is too new. The attempts try both halves of the range for each number, so one of them passes.
 */
export const tickleAttempts = 4

const ack = 0x10

/**
 * Sends a "tickle ACK" to each `to` in the name of `from`: a bare ACK with a wrong sequence number. The receiver responds
 * with an ACK that has the true numbers (RFC 9293, section 3.10.7.4). A healthy peer ignores that ACK, and a host that
 * does not know the connection resets it. Linux responds at most twice a second on each connection.
 *
 * Holds the thread for some microseconds a flow. Throws SystemCallError without CAP_NET_RAW and CAP_NET_ADMIN.
 */
export function tickle(flows: readonly Direction[], attempt = 0): void {
  const numbers = { sequence: attempt & 1 ? 2 ** 31 : 0, acknowledgment: attempt & 2 ? 2 ** 31 : 0 }
  sendSegments(flows, { ...numbers, flags: ack, window: 0xffff }, tickleMark)
}
