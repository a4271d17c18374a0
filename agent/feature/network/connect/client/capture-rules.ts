/** The nftables rules that send this machine's traffic for the cluster to the client's listeners. */
import { type Cidr, type Family, familyOf } from '../../../../network/address/address.ts'
import {
  accept,
  bytesAre,
  type Chain,
  type Expression,
  familyIs,
  jump,
  protocolIs,
  redirect,
  setZone,
  zoneIs,
} from './owned-table.ts'

/** The listeners on the loopback address of one family. */
export interface LoopbackPorts {
  family: Family
  tcp: number
  dns: number
}

export interface CaptureRules {
  ranges: readonly Cidr[]
  /** Undefined if DNS is left alone. */
  domain: string | undefined
  ports: readonly LoopbackPorts[]
}

/** The UDP header and the DNS header come before the name. */
const nameOffset = 8 + 12
const maxOffset = 255
const chunkBytes = 16

export function captureChains({ ranges, domain, ports }: CaptureRules): Chain[] {
  // NAT sees only the first packet of a flow, and a resolver may use a port for several names. In a conntrack zone of their
  // own, queries for the cluster are a separate flow. The port number makes the zone unique on this machine.
  const zone = ports[0]!.dns
  const isQuery = [protocolIs('udp'), bytesAre('transport', 2, Uint8Array.of(0, 53))]
  const redirects = [
    ...ports.map(({ family, dns }) => [familyIs(family), ...isQuery, zoneIs(zone), redirect(dns)]),
    ...ports.flatMap(({ family, tcp }) =>
      ranges
        .filter(({ address }) => familyOf(address) === family)
        .map((range) => [...destinationIn(range), protocolIs('tcp'), redirect(tcp)]),
    ),
  ]
  const names = domain === undefined ? [] : nameEndsWith(domain)
  return [
    { name: 'cluster-names', rules: names.map((match) => [...match, setZone(zone), accept]) },
    { name: 'queries', hook: { type: 'filter', priority: -300 }, rules: [[...isQuery, jump('cluster-names')]] },
    { name: 'redirects', hook: { type: 'nat', priority: -110 }, rules: redirects },
  ]
}

function destinationIn({ address, prefixLength }: Cidr): Expression[] {
  const family = familyOf(address)
  const mask = address.map((_, index) => 0xff00 >> Math.min(8, Math.max(0, prefixLength - 8 * index)))
  return [familyIs(family), bytesAre('network', family === 'IPv4' ? 16 : 24, address, mask)]
}

/** nftables compares bytes only at fixed offsets, so there is one match for each length of the name. Case is ignored. */
function nameEndsWith(domain: string): Expression[][] {
  const labels = ['svc', ...domain.split('.'), '']
  const suffix = Uint8Array.from(labels.flatMap((label) => [label.length, ...Buffer.from(label)]))
  const mask = suffix.map((byte) => (/[a-z]/i.test(String.fromCharCode(byte)) ? 0xdf : 0xff))
  const starts = [...suffix.keys()].filter((index) => index % chunkBytes === 0)
  return Array.from({ length: maxOffset - nameOffset - starts.at(-1)! }, (_, prefixBytes) =>
    starts.map((at) =>
      bytesAre(
        'transport',
        nameOffset + prefixBytes + at,
        suffix.subarray(at, at + chunkBytes),
        mask.subarray(at, at + chunkBytes),
      ),
    ),
  )
}
