import { byCreation, nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { WorkBudget, type WorkLimits } from '../../../../framework/object-work/budget.ts'
import {
  type Address,
  type Family,
  familyOf,
  formatAddress,
  parseAddress,
  parseCidr,
} from '../../../../network/address/address.ts'
import { isAssignable } from '../../../../network/address/private.ts'
import { type IPAddressPool, poolNamespaces, siteOfPool } from './kinds.ts'

/** An inclusive range of addresses. */
export interface Range {
  family: Family
  first: bigint
  last: bigint
}

export interface Pool {
  name: string
  object: IPAddressPool
  ranges: Range[]
  /** It serves only the namespaces that are bound to this site, and may overlap the pools of other sites. */
  site?: string
  /** What is wrong with the pool, and what to do. */
  fault?: string
  /** The whole pool is ignored. */
  isIgnored?: boolean
}

const numberOf = (address: Address): bigint => BigInt(`0x${address.toHex()}`)
const addressAt = (family: Family, number: bigint): Address =>
  Uint8Array.fromHex(number.toString(16).padStart(family === 'IPv4' ? 8 : 32, '0'))

/** `192.168.1.240/28`, `192.168.1.240-192.168.1.250` or one address; undefined for anything else. */
export function parseRange(text: string): Range | undefined {
  const ends = endsOf(text.trim())
  const [first, last] = [ends[0], ends.at(-1)]
  if (ends.length > 2 || !first || !last || first.length !== last.length) return undefined
  const range = { family: familyOf(first), first: numberOf(first), last: numberOf(last) }
  return range.first <= range.last && isAssignable(first) && isAssignable(last) ? range : undefined
}

function endsOf(text: string): (Address | undefined)[] {
  if (!text.includes('/')) return text.split('-').map((end) => parseAddress(end.trim()))
  try {
    const { address, prefixLength } = parseCidr(text)
    const size = 1n << BigInt(address.length * 8 - prefixLength)
    return [address, addressAt(familyOf(address), numberOf(address) + size - 1n)]
  } catch {
    return []
  }
}

export const noRange = (text: string): string =>
  `${JSON.stringify(text.slice(0, 100))} is not a range of host addresses: write it as 192.168.1.240-192.168.1.250 or 192.168.1.240/28`

export const overlap = (one: Range, other: Range): boolean =>
  one.family === other.family && one.first <= other.last && other.first <= one.last

/** In sorted ranges that do not overlap: the index of the first one that does not end before this one. */
function positionOf(sorted: readonly { range: Range }[], { first }: Range): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (sorted[middle]!.range.last < first) low = middle + 1
    else high = middle
  }
  return low
}

/** The pools of all sites share one namespace. */
const limits: WorkLimits = {
  unit: 'ranges',
  perObject: 1024,
  perNamespace: () => 8192,
  advice: 'the later ranges are not used, so join adjacent addresses into ranges',
}

/**
 * Parses pools, oldest first. The older pool wins a conflict of names or addresses. `inner` holds the pod and Service
 * ranges.
 */
export function readPools(objects: readonly IPAddressPool[], inner: readonly string[]): Pool[] {
  const reserved = inner
    .flatMap((text) => parseRange(text) ?? [])
    .map((range) => ({ range, by: "the cluster's own addresses" }))
  const takenBySite = new Map<string | undefined, Record<Family, typeof reserved>>()
  const budget = new WorkBudget(limits)
  const names = new Set<string>()
  return objects.toSorted(byCreation).map((object) => {
    const name = nameOf(object)
    const site = siteOfPool(object)
    const pool: Pool = { name, object, ranges: [], site }
    if (!poolNamespaces.includes(namespaceOf(object)))
      return {
        ...pool,
        isIgnored: true,
        fault: 'pools in this namespace are ignored: create the pool in metallb-system',
      }
    if (names.has(name))
      return { ...pool, isIgnored: true, fault: 'an older pool of another namespace has this name: choose another' }
    names.add(name)
    const taken = takenBySite.getOrInsert(site, { IPv4: [], IPv6: [] })
    const rivals = site === undefined ? [...takenBySite.values()] : [taken, takenBySite.get(undefined) ?? taken]
    for (const text of object.spec?.addresses ?? []) {
      const refusal = budget.charge(object, 1)
      // The earlier ranges stay in use, so that their Services keep their addresses.
      if (refusal) return { ...pool, fault: refusal.message }
      const range = parseRange(text)
      const next = range ? rivals.flatMap(({ [range.family]: sorted }) => sorted[positionOf(sorted, range)] ?? []) : []
      const other = range && [...reserved, ...next].find((one) => overlap(one.range, range))
      if (range === undefined) pool.fault ??= noRange(text)
      else if (other) pool.fault ??= `${text.trim()} overlaps ${other.by} and is ignored: choose other addresses`
      else {
        pool.ranges.push(range)
        taken[range.family].splice(positionOf(taken[range.family], range), 0, { range, by: `the pool ${name}` })
      }
    }
    if (pool.ranges.length === 0) pool.fault ??= 'it has no addresses: name some in spec.addresses'
    return pool
  })
}

/** Some routers drop what is sent to addresses that end in 0 or 255. */
const isAvoided = ({ object }: Pool, family: Family, number: bigint): boolean =>
  object.spec?.avoidBuggyIPs === true && family === 'IPv4' && (number + 1n) % 256n < 2n

export function hasAddress(pool: Pool, address: string): boolean {
  const single = parseRange(address)
  return (
    !!single && !isAvoided(pool, single.family, single.first) && pool.ranges.some((range) => overlap(range, single))
  )
}

/** Yields the addresses in the order of the ranges. Lazy, because an IPv6 range can be huge. */
export function* addressesOf(pool: Pool, family: Family): Generator<string> {
  for (const { first, last } of pool.ranges.filter((range) => range.family === family))
    for (let number = first; number <= last; number++)
      if (!isAvoided(pool, family, number)) yield formatAddress(addressAt(family, number))
}

/** The number of addresses, capped at Number.MAX_SAFE_INTEGER. */
export function sizeOf(pool: Pool, family: Family): number {
  const avoidedUpTo = (number: bigint) => (isAvoided(pool, family, 0n) ? number / 256n + (number + 1n) / 256n : 0n)
  let size = 0n
  for (const { first, last } of pool.ranges.filter((range) => range.family === family))
    size += last - first + 1n - (avoidedUpTo(last) - avoidedUpTo(first - 1n))
  return Math.min(Number(size), Number.MAX_SAFE_INTEGER)
}
