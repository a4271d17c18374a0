import type { Carried, TransferPurpose } from '../../../framework/traffic-attribution.ts'
import type { Counters, TrafficClass } from './counter-rules.ts'
import { emptyUsage, type Purpose, type Usage } from './usage.ts'

/** Estimates for a link: the headers of full packets and their acknowledgements as shares of the payload. */
const headerShare = 0.07
const acknowledgementShare = 0.02
/** A message may need a packet of its own, and an acknowledgement. */
const messageOverheadBytes = 70

/**
 * Divides the traffic between two readings of the counters by purpose. Pure.
 * @param carried what links outside the local network have carried in that time
 * @param transfer the purpose of the host's own TCP connections in that time
 */
export function attribute(
  before: Counters,
  after: Counters,
  carried: readonly Carried[],
  transfer: TransferPurpose | undefined,
): Usage {
  const usage = emptyUsage()
  const purposeOf: Record<TrafficClass, Purpose> = {
    agent: 'control',
    pods: 'pods',
    tcp: transfer ?? 'other',
    rest: 'other',
  }
  // A ruleset that was restored from a file brings old counts, which are recorded already.
  if (Object.entries(after).some(([key, bytes]) => bytes < (before[key] ?? 0))) return usage
  for (const [key, bytes] of Object.entries(after)) {
    const [, name, direction] = key.split(/[ -]/)
    // A later release may have left counters that this one does not know.
    const transferred = usage[purposeOf[name as TrafficClass] ?? 'other']
    transferred[direction === 'sent' ? 'sentBytes' : 'receivedBytes'] += bytes - (before[key] ?? 0)
  }
  for (const { purpose, sentBytes, receivedBytes, messages } of carried) {
    const move = (direction: 'sentBytes' | 'receivedBytes', payload: number, acknowledged: number) => {
      const estimate =
        payload * (1 + headerShare) + acknowledged * acknowledgementShare + messages * messageOverheadBytes
      const bytes = Math.min(usage.control[direction], Math.round(estimate))
      usage.control[direction] -= bytes
      usage[purpose][direction] += bytes
    }
    move('sentBytes', sentBytes, receivedBytes)
    move('receivedBytes', receivedBytes, sentBytes)
  }
  return usage
}
