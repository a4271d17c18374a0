import type { MemberRange } from '../../network/inter-node/member-ranges.ts'
import { clusterAddresses } from './cluster-addresses.ts'

/** Each member's addresses, by its name. A member whose number lies beyond the ranges has none, and cannot start. */
export function memberRanges(
  ranges: Parameters<typeof clusterAddresses>[0],
  members: readonly { name: string; number: number }[],
): Map<string, MemberRange> {
  const found = new Map<string, MemberRange>()
  for (const { name, number } of members) {
    try {
      found.set(name, clusterAddresses(ranges, number))
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
    }
  }
  return found
}
