import { randomInt } from 'node:crypto'
import type { Flow } from '../netlink/conntrack.ts'
import { sendSegments, towardsClient } from './raw-segments.ts'

/** Conntrack would create a flow for a bare ACK, and the repeated SYN would then not be translated. It creates none for a FIN. */
const finAndAck = 0x11

/**
 * Prompts the client of an unanswered TCP connection to repeat its SYN now and not after 1 s. The client gets a segment
 * with a wrong acknowledgment number, which looks like the remains of an earlier connection (RFC 9293, section 3.5.1).
 * Linux 5.6 and later then retransmits its first SYN within milliseconds. Other clients keep their usual timer.
 * Throws SystemCallError without CAP_NET_RAW.
 */
export function promptSyn(flow: Flow): void {
  const numbers = { sequence: randomInt(2 ** 32), acknowledgment: randomInt(2 ** 32) }
  // If a firewall refuses the packet, the client's own timer repeats the SYN.
  sendSegments([towardsClient(flow)], { ...numbers, flags: finAndAck, window: 0 })
}
