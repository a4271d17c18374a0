/** Reads `--cluster-cidr`, `--service-cidr` and `--node-cidr`. Each is one range, or one of each family with a comma between. */
import { OptionError, refuse } from '../../framework/flags.ts'
import {
  contains,
  type Family,
  familyOf,
  familyOfText,
  formatAddress,
  formatCidr,
  ofFamily,
  overlaps,
  parseAddress,
  parseCidr,
} from '../../network/address/address.ts'
import { type FamilyRanges, familyRanges, type RangeSettings } from '../../network/address/cluster-ranges.ts'

export type RangeKey = keyof FamilyRanges

export const rangeFlags: Record<RangeKey, string> = {
  clusterCidr: '--cluster-cidr',
  serviceCidr: '--service-cidr',
  nodeCidr: '--node-cidr',
}
export const rangeKeys = Object.keys(rangeFlags) as RangeKey[]

export const defaultRanges: Record<Family, FamilyRanges> = {
  IPv4: { clusterCidr: '10.42.0.0/16', serviceCidr: '10.43.0.0/16', nodeCidr: '10.44.0.0/16' },
  IPv6: { clusterCidr: 'fd10:42::/48', serviceCidr: 'fd10:43::/112', nodeCidr: 'fd10:44::/112' },
}

/** The shortest and longest prefix. */
const ipv6Lengths: Record<RangeKey, [number, number]> = {
  clusterCidr: [32, 64],
  serviceCidr: [108, 120],
  nodeCidr: [64, 120],
}
/** Global and unique local addresses. */
const ipv6Unicast = ['2000::/3', 'fc00::/7'].map(parseCidr)

/** Returns the flag's value in canonical form. Throws OptionError. */
export function parseRanges(key: RangeKey, text: string): string {
  const ranges = text.split(',').map((part) => parseRange(key, part.trim()))
  if (new Set(ranges.map(familyOfText)).size < ranges.length)
    refuse(rangeFlags[key], text, 'at most one IPv4 range and one IPv6 range')
  return ranges.join()
}

function parseRange(key: RangeKey, text: string): string {
  const [flag, family] = [rangeFlags[key], familyOfText(text)]
  const [min, max] = family === 'IPv4' ? [8, 24] : ipv6Lengths[key]
  const [, addressText = '', bits] = /^([^/]+)\/(\d{1,3})$/.exec(text) ?? []
  const address = parseAddress(addressText)
  const isUsable = address && (familyOf(address) === 'IPv4' || ipv6Unicast.some((range) => contains(range, address)))
  if (!isUsable || Number(bits) < min || Number(bits) > max)
    return refuse(flag, text, `an ${family} range such as ${defaultRanges[family][key]} (between /${min} and /${max})`)
  const cidr = parseCidr(text)
  if (formatAddress(cidr.address) !== formatAddress(address))
    throw new OptionError(`${flag} ${text}: has bits set beyond its /${bits}`)
  return formatCidr(cidr)
}

/** The ranges of a new cluster. Flags that are left out get the defaults of the families that the others name. */
export function requestedRanges(given: Partial<FamilyRanges>): RangeSettings {
  const familiesOf = (key: RangeKey) => given[key]!.split(',').map(familyOfText)
  const [first, ...others] = rangeKeys.filter((key) => given[key] !== undefined)
  const families: Family[] = first ? familiesOf(first) : ['IPv4']
  const odd = others.find((key) => familiesOf(key).join() !== families.join())
  if (odd !== undefined)
    throw new OptionError(
      `${rangeFlags[odd]} ${given[odd]}: must have the same address families as ${rangeFlags[first!]}, in the same order (${families.join(', ')})`,
    )
  const [primary, secondary] = families.map((family) => rangesOfFamily(given, family))
  return { ...primary!, ...(secondary && { secondary }) }
}

/** The given ranges of one family, completed by the defaults. Throws OptionError if they overlap. */
export function rangesOfFamily(given: Partial<FamilyRanges>, family: Family): FamilyRanges {
  const ranges = { ...defaultRanges[family] }
  for (const key of rangeKeys) ranges[key] = ofFamily(given[key]?.split(',') ?? [], family)[0] ?? ranges[key]
  return withoutOverlap(ranges)
}

/** Returns its argument. Throws OptionError if two of the given ranges overlap, which no cluster allows. */
export function withoutOverlap<Given extends Partial<FamilyRanges>>(given: Given): Given {
  const ranges = rangeKeys.flatMap((key) => given[key]?.split(',').map((text) => ({ key, text })) ?? [])
  for (const [index, { key, text }] of ranges.entries()) {
    const other = ranges
      .slice(0, index)
      .find((one) => familyOfText(one.text) === familyOfText(text) && overlaps(parseCidr(one.text), parseCidr(text)))
    if (other !== undefined)
      throw new OptionError(
        `${rangeFlags[other.key]} ${other.text} and ${rangeFlags[key]} ${text} overlap: choose others`,
      )
  }
  return given
}

/** A cluster's ranges as the flag would give them. */
export const rangesText = (settings: RangeSettings, key: RangeKey): string =>
  familyRanges(settings)
    .map((ranges) => ranges[key])
    .join()
