import { type Family, formatAddress } from '../address/address.ts'
import type { NodeFacts } from '../address/frontend.ts'
import { probeAddresses } from '../address/probe-addresses.ts'
import { concatenate, decodeAttributes, encodeAttributes, flags, text } from '../netlink/message.ts'
import { errnos, NetlinkError, type NetlinkSocket } from '../netlink/socket.ts'

/** The kernel notes other nodes' pod ranges when any packet goes there, when a SYN goes there, and when a packet comes back. */
const rangeSets = ['used-ranges', 'dialled-ranges', 'heard-ranges'] as const
export type RangeSet = (typeof rangeSets)[number]
/** Much longer than the interval at which the set is read, so that a single packet is never missed. */
const timeoutSeconds = 20
/** The resolution of the kernel's timeouts, at worst. */
export const jiffyMs = 10
/** Beyond it the kernel notes no more ranges until some have expired; packets are not affected. */
const maxRanges = 4096
const rangeMasks: Record<Family, string> = { IPv4: '255.255.255.0', IPv6: 'ffff:ffff:ffff:ffff::' }

/** Rules that fill the sets. Packets that this node's health probes send do not count. */
export function usedRangesDeclarations({ family, podCidr, clusterCidrs: [clusterCidr] }: NodeFacts): string[] {
  const { client, target } = probeAddresses(podCidr)
  const note = (set: RangeSet, field: string) => `update @${set} { ip ${field} & ${rangeMasks[family]} }`
  const remote = (field: string) => `ip ${field} ${clusterCidr} ip ${field} != ${podCidr}`
  const sent = `${remote('daddr')} ip saddr != ${client} ip saddr != ${target} ${note('used-ranges', 'daddr')} tcp flags & (syn | ack) == syn ${note('dialled-ranges', 'daddr')}`
  const received = `${remote('saddr')} ${note('heard-ranges', 'saddr')}`
  return [
    ...rangeSets.map(
      (set) => `set ${set} { typeof ip saddr; size ${maxRanges}; flags dynamic,timeout; timeout ${timeoutSeconds}s; }`,
    ),
    // After Services are translated, and before routing: a packet without a route counts too.
    `chain note-used-prerouting { type filter hook prerouting priority dstnat + 2; ${sent}; ${received}; }`,
    `chain note-used-output { type filter hook output priority -98; ${sent}; }`,
  ]
}

/** The first addresses of the ranges that were used within this time. Empty while the table is missing. */
export function readUsedRanges(
  netfilter: NetlinkSocket,
  table: string,
  withinMs: number,
  family: Family = 'IPv4',
): Set<string> {
  const ages = readRangeAges(netfilter, table, 'used-ranges', family)
  return new Set(ages.keys().filter((range) => ages.get(range)! <= withinMs + jiffyMs))
}

/** The milliseconds since the last packet that the set has noted, by the first address of each range. */
export function readRangeAges(
  netfilter: NetlinkSocket,
  table: string,
  setName: RangeSet,
  family: Family,
): Map<string, number> {
  const getSetElements = (10 << 8) | 13
  const attributes = { table: 1, set: 2, elements: 3, key: 1, expiration: 5, value: 1 }
  const header = Uint8Array.of(family === 'IPv4' ? 2 : 10, 0, 0, 0)
  const names = encodeAttributes([
    [attributes.table, text(table)],
    [attributes.set, text(setName)],
  ])
  const ages = new Map<string, number>()
  try {
    for (const { body } of netfilter.request(
      'list used ranges',
      getSetElements,
      flags.dump,
      concatenate(header, names),
    )) {
      for (const element of listed(decodeAttributes(body.subarray(4)).get(attributes.elements))) {
        const fields = decodeAttributes(element)
        const [key, expiration] = [fields.get(attributes.key), fields.get(attributes.expiration)]
        // Each packet restarts the element's timeout, so the remaining time gives the age of the last packet.
        const ageMs = expiration ? timeoutSeconds * 1000 - Number(Buffer.from(expiration).readBigUInt64BE()) : 0
        const address = key && decodeAttributes(key).get(attributes.value)
        if (address !== undefined) ages.set(formatAddress(address), ageMs)
      }
    }
  } catch (error) {
    if (!(error instanceof NetlinkError) || error.errno !== errnos.ENOENT) throw error
  }
  return ages
}

/** The payloads of a list of attributes that all have one number. */
function* listed(bytes: Uint8Array = new Uint8Array()): Generator<Uint8Array> {
  for (let at = 0; at + 4 <= bytes.length;) {
    const length = bytes[at]! | (bytes[at + 1]! << 8)
    if (length < 4) return
    yield bytes.subarray(at + 4, at + length)
    at += (length + 3) & ~3
  }
}
