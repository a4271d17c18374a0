/** Decides whether a cluster can gain the requested IPv6 ranges. Pure. */
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import { parseRanges, rangeFlags, rangeKeys, rangesOfFamily } from '../../../cluster/assignment/requested-ranges.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { OptionError } from '../../../framework/flags.ts'
import type { PeerResult } from '../../../framework/peer-rpc.ts'
import { familyOfText } from '../../../network/address/address.ts'
import {
  type FamilyRanges,
  familyRanges,
  nodeRanges,
  type RangeSettings,
} from '../../../network/address/cluster-ranges.ts'
import { overlap, type Pool, parseRange } from '../load-balancer/index.ts'

/**
 * The IPv6 ranges that the cluster has or would get. A flag may repeat the IPv4 range, as it would for `skein start`.
 * Throws AdminRefusal.
 */
export function plannedRanges(
  cluster: RangeSettings,
  asked: Partial<FamilyRanges>,
  lastNodeNumber: number,
): FamilyRanges {
  const present = (family: string) =>
    familyRanges(cluster).find(({ clusterCidr }) => familyOfText(clusterCidr) === family)
  try {
    const given: Partial<FamilyRanges> = {}
    for (const key of rangeKeys) {
      const text = asked[key]
      if (text === undefined) continue
      given[key] = parseRanges(key, text)
      for (const range of given[key].split(',')) {
        const family = familyOfText(range)
        const fixed = present(family)?.[key] ?? (family === 'IPv4' ? 'none' : range)
        if (fixed !== range)
          throw new AdminRefusal(
            `${rangeFlags[key]} ${range}: the cluster's ${family} range is ${fixed}, and cannot be changed`,
          )
      }
    }
    const ranges = present('IPv6') ?? rangesOfFamily(given, 'IPv6')
    nodeRanges(ranges, lastNodeNumber)
    return ranges
  } catch (error) {
    if (error instanceof RangeError)
      throw new AdminRefusal(`${error.message} by the present nodes: choose a larger range`)
    throw error instanceof OptionError ? new AdminRefusal(error.message) : error
  }
}

/** One line for each range and address pool that overlap. The Services of such a pool would lose their addresses. */
export function poolOverlaps(ranges: FamilyRanges, pools: readonly Pool[]): string[] {
  return rangeKeys.flatMap((key) => {
    const range = parseRange(ranges[key])
    return pools
      .filter((pool) => range && pool.ranges.some((other) => overlap(range, other)))
      .map(({ name }) => `${rangeFlags[key]} ${ranges[key]} overlaps the address pool ${name}: choose another range`)
  })
}

/** One line for each problem, with the nodes that have it. A node without a result is not linked. */
export function obstacles(names: readonly string[], results: readonly PeerResult<string[]>[]): string[] {
  const found = names.flatMap((name) =>
    problemsOf(results.find(({ peer }) => peer.name === name)).map((problem) => ({ name, problem })),
  )
  return [...Map.groupBy(found, ({ problem }) => problem)].map(
    ([problem, nodes]) => `${nodes.map(({ name }) => name).join(', ')}: ${problem}`,
  )
}

function problemsOf(result: PeerResult<string[]> | undefined): string[] {
  if (result !== undefined && result.error === undefined) return result.response
  return result?.error instanceof UnknownPurposeError
    ? ['is still starting: wait until it is ready']
    : ['cannot be reached: start it, or remove it with "skein node remove"']
}
