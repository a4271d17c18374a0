/** The nftables rules by which an address's holder forwards older connections to the nodes that carry them. Pure. */
import { addressOf, familyOfText, formatAddress } from '../../../../network/address/address.ts'
import type { Forwarding } from './carriers.ts'
import { connectionsIn } from './connection-pages.ts'

export type DeviceForwarding = Forwarding & { device: number }

/** The tables exist only while there is something to forward. */
export function forwardingScript(table: string, forwardings: readonly DeviceForwarding[], hasIpv6: boolean): string {
  return (hasIpv6 ? ['ip', 'ip6'] : ['ip'])
    .flatMap((family) => {
      const own = forwardings.filter(({ address }) => (familyOfText(address) === 'IPv4') === (family === 'ip'))
      const removal = [`table ${family} ${table}`, `delete table ${family} ${table}`]
      return own.length === 0 ? removal : [...removal, `table ${family} ${table} {`, ...contents(family, own), '}']
    })
    .join('\n')
}

/**
 * `dup` sends a packet unchanged to a neighbour, which replies directly to the client. The original is dropped before
 * it gets a conntrack entry. Conntrack takes a packet of an unknown connection as new, or as invalid if it ends one.
 */
function contents(ip: string, forwardings: readonly DeviceForwarding[]): string[] {
  const key = `${ip} saddr . tcp sport . tcp dport`
  const sets: string[] = []
  const rules = forwardings.flatMap(({ address, device, nextHop, hardware, earlier }) => {
    const match = `iif ${device} ${ip} daddr ${address}`
    // A carrier routes a packet that it does not know back to the holder, and `dup` lets the hop limit wrap around.
    const loops = [
      `${ip} ${ip === 'ip' ? 'ttl' : 'hoplimit'} <= 1`,
      ...hardware.map((one) => `ether saddr ${one.match(/../g)!.join(':')}`),
    ]
    // Addresses are parsed and printed again, because a next hop comes from the network.
    const forward = (hop: string, condition = '') =>
      `${match} ${condition} dup to ${formatAddress(addressOf(hop))} device ${device} drop`
    const listed = earlier.flatMap(({ nextHop, pages }) => {
      const elements = connectionsIn(pages, address)
        .map(({ client, clientPort, port }) => `${formatAddress(client)} . ${clientPort} . ${port}`)
        .toArray()
      if (elements.length === 0) return []
      sets.push(`set earlier-${sets.length} { typeof ${key}; elements = { ${elements.join(', ')} }; }`)
      return forward(nextHop, `${key} @earlier-${sets.length - 1}`)
    })
    return [...loops.map((condition) => `${match} ${condition} drop`), ...listed, forward(nextHop)]
  })
  return [
    ...sets,
    `chain unknown {\n${rules.join('\n')}\n}`,
    `chain prerouting { type filter hook prerouting priority mangle;
      ct state new tcp flags & syn == 0 jump unknown
      ct state invalid tcp flags & (fin | rst) != 0 jump unknown
    }`,
  ]
}
