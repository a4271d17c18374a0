import { CommandError } from '../../../../framework/command.ts'
import { type Cidr, contains, formatCidr, overlaps, parseCidr } from '../../../../network/address/address.ts'

export interface HostRoute {
  destination: Cidr
  device: string
}

export interface RangePlan {
  /** The ranges to route into the cluster. */
  ranges: Cidr[]
  /** Networks of this machine that are inside a range. */
  conflicts: string[]
  /** Wider networks of this machine, of which a range hides a part. */
  warnings: string[]
}

/** The client's device has this name, followed by its process ID. */
export const devicePrefix = 'skc-'

/** Wider routes are default routes, which VPNs split into halves. A cluster may not claim a range that wide. */
const minPrefixLength = 8

const covers = (outer: Cidr, inner: Cidr) => outer.prefixLength <= inner.prefixLength && contains(outer, inner.address)

/** Compares the cluster's ranges with this machine's routes. */
export function planRanges(
  cluster: readonly string[],
  excluded: readonly Cidr[],
  routes: readonly HostRoute[],
): RangePlan {
  const isExcluded = (range: Cidr) => excluded.some((one) => covers(one, range))
  const plan: RangePlan = {
    ranges: cluster.map(parseCidr).filter((one) => !isExcluded(one)),
    conflicts: [],
    warnings: [],
  }
  for (const range of plan.ranges) {
    const name = `the cluster's range ${formatCidr(range)}`
    if (range.prefixLength < minPrefixLength)
      throw new CommandError(`${name} is too wide to route: add --exclude ${formatCidr(range)}`)
    for (const { destination, device } of routes) {
      if (destination.prefixLength < minPrefixLength || !overlaps(range, destination) || isExcluded(destination))
        continue
      const route = `this machine's route ${formatCidr(destination)} (device ${device})`
      if (device.startsWith(devicePrefix))
        plan.conflicts.push(
          `another skein connect (process ${device.slice(devicePrefix.length)}) already routes addresses of this cluster: stop it first`,
        )
      else if (covers(range, destination))
        plan.conflicts.push(
          `${name} overlaps ${route}: disconnect that network, or keep it with --exclude ${formatCidr(destination)}`,
        )
      else plan.warnings.push(`${name} hides a part of ${route}: use --exclude for hosts that you need there`)
    }
  }
  return {
    ...plan,
    conflicts: [...new Set(plan.conflicts)],
    ranges: plan.ranges.flatMap((range) => subtract(range, excluded)),
  }
}

/** The parts of a range that are outside all excluded ranges. */
function subtract(range: Cidr, excluded: readonly Cidr[]): Cidr[] {
  if (!excluded.some((one) => overlaps(one, range))) return [range]
  if (excluded.some((one) => covers(one, range))) return []
  const { address, prefixLength } = range
  const upper = address.with(prefixLength >> 3, address[prefixLength >> 3]! | (0x80 >> (prefixLength & 7)))
  return [address, upper].flatMap((half) => subtract({ address: half, prefixLength: prefixLength + 1 }, excluded))
}
