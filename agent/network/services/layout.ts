import { type NodeFacts, nodePorts } from '../address/frontend.ts'
import { tunnelName, vxlanName } from '../netlink/device-names.ts'

/** Two kinds of frontends: by destination address, and by port at any of this node's addresses. */
export interface Kind {
  name: 'address' | 'port'
  /** The packet's key into the kind's maps. */
  packetKey: string
}

export const kinds: Record<'address' | 'port', Kind> = {
  address: { name: 'address', packetKey: 'ip daddr . meta l4proto . th dport' },
  port: { name: 'port', packetKey: 'meta l4proto . th dport' },
}

/** Bit of the conntrack mark that asks for masquerade (the bit Kubernetes has always used in its packet mark). */
export const masqueradeMark = 0x4000

/**
 * An endpoint's index or identity is held in the packet mark between the choice and the translation, since a map's key
 * can only be made of fields of the packet. These bits tell it from the marks of others; it is cleared before routing.
 */
export const choiceMark = 0x53000000
export const choiceMask = 0xff000000

/** The nftables table of an instance: several nodes on one host never share one. */
export const tableName = (instance: string): string => `skein-${instance}`

/** Clients remembered for session affinity, of each kind: the oldest go first by their timeout; when full, none are added. */
const affinityLimit = 65_536

/**
 * Maps and sets of the table. They are declared by `typeof`, never by `type`, and no rule has an anonymous map: for those,
 * nft 1.1.2 and later stores a description on which older versions crash. That would be the nft of Debian 12 and Ubuntu,
 * the firewalls that use it, and earlier releases of Skein.
 */
export function mapDeclarations(): string[] {
  const endpoint = 'ip daddr . th dport'
  return [
    'set hairpin { typeof ip saddr . ip daddr; }',
    'set further-services { typeof ip daddr; }',
    'map distant-nodes { typeof ip daddr : ip daddr; }',
    'map own-addresses { typeof ip daddr : ip daddr; }',
    `map address-guarded { typeof ${kinds.address.packetKey} : verdict; }`,
    ...Object.values(kinds).flatMap(({ name, packetKey: key }) => [
      `map ${name}-services { typeof ${key} : verdict; }`,
      `set ${name}-refused { typeof ${key}; }`,
      `map ${name}-endpoints { typeof ${key} . meta mark : ${endpoint}; }`,
      `map ${name}-sticky-choices { typeof ${key} . meta mark : meta mark; }`,
      `map ${name}-sticky-endpoints { typeof ${key} . meta mark : ${endpoint}; }`,
      `map ${name}-affinity { typeof ip saddr . ${key} : meta mark; size ${affinityLimit}; flags dynamic,timeout; }`,
    ]),
  ]
}

/** The chains that do not depend on any service. */
export function baseChains(facts: NodeFacts): string[] {
  const { serviceCidr, podCidr } = facts
  const { address, port } = kinds
  const isIpv4 = facts.family === 'IPv4'
  const loopback = isIpv4 ? '127.0.0.0/8' : '::1'
  const hidesAsNode = facts.nodeAddress !== undefined
  const hide = hidesAsNode ? 'goto hide-source' : 'masquerade fully-random'
  // Masquerading would choose the same addresses, but Linux forgets a masqueraded connection when its output device changes,
  // goes down or loses its address. Other nodes accept IPv6 only from the cluster's ranges, also over a plain route.
  const toOtherNodes = isIpv4
    ? [tunnelName(''), vxlanName('')].map((prefix) => `oifname "${prefix}*"`)
    : [`ip daddr @cluster-networks ip daddr != ${podCidr}`]
  // Only TCP: a UDP flow would keep an address that the node has lost for as long as its client sends.
  const toNeighbours =
    'meta l4proto tcp ip daddr @cluster-networks snat ip to rt ip nexthop map @own-addresses fully-random'
  // The tunnel does not carry a LAN address, and once all traffic must be encrypted the route never returns.
  const refuseStranded = `oifname "${tunnelName('')}*" meta l4proto tcp ct status snat ct direction original ct reply ip daddr != @cluster-networks goto rejection`
  const hideSource = `chain hide-source {
      ${toOtherNodes.map((match) => `${match} snat ip to ${facts.nodeAddress} fully-random`).join('\n')}
      ${isIpv4 ? toNeighbours : ''}
      masquerade fully-random
    }`
  return [
    ...(hidesAsNode ? [hideSource] : []),
    // Made with their maps, for all chains that pick an endpoint: in a later transaction, nft refuses a rule that uses a
    // map with `th dport` in its values ("conflicting protocols specified: ip vs. th", versions 1.0.6 to 1.1.3).
    ...Object.values(kinds).flatMap(({ name, packetKey }) =>
      ['endpoints', 'sticky-endpoints'].map(
        (map) => `chain ${name}-to-${map} { dnat ip to ${packetKey} . meta mark map @${name}-${map}; }`,
      ),
    ),
    `chain services {
      ${address.packetKey} vmap @address-services
      fib daddr type local ip daddr != { ${serviceCidr}, ${loopback} } ${port.packetKey} vmap @port-services
    }`,
    `chain allow-prerouting { type filter hook prerouting priority dstnat - 10;
      ct state new ${address.packetKey} vmap @address-guarded
    }`,
    `chain allow-output { type filter hook output priority -110; ct state new ${address.packetKey} vmap @address-guarded; }`,
    // Pods reach a NodePort at each InternalIP of a node, also at one behind another site's NAT. Other ports are left
    // alone: the same private address may be some other machine's here.
    `chain prerouting { type nat hook prerouting priority dstnat; jump services;
      ip saddr ${podCidr} meta l4proto { tcp, udp, sctp } th dport ${nodePorts.from}-${nodePorts.to} fib daddr type != local dnat ip to ip daddr map @distant-nodes
    }`,
    // From the host itself also at 127.0.0.1. The kernel does not route from ::1, so clients of `localhost` are refused there
    // and go on to IPv4.
    `chain output { type nat hook output priority -100; jump services;
      ${isIpv4 ? `ip daddr ${loopback} ${port.packetKey} vmap @port-services` : ''}
    }`,
    `chain forget-choice { meta mark and ${choiceMask} == ${choiceMark} meta mark set 0; }`,
    'chain forget-choice-prerouting { type filter hook prerouting priority dstnat + 1; jump forget-choice; }',
    'chain forget-choice-output { type filter hook output priority -99; jump forget-choice; }',
    'chain rejection { meta l4proto tcp reject with tcp reset; reject; }',
    // What is still addressed to a service here was not translated: the service has no endpoints, or no such port.
    // Resets for TCP: an ICMP error cannot be made for the host's own packets, whose route leads to lo.
    `chain refuse {
      ${address.packetKey} @address-refused goto rejection
      ip daddr ${serviceCidr} fib daddr type != local goto rejection
      fib daddr type local ${port.packetKey} @port-refused goto rejection
    }`,
    // A pod's answer that the kernel cannot place (too late, or outside of the window) keeps the pod's address instead of
    // the service's: its client knows no such connection, and would reset the good one. Lost, it is sent again.
    'chain lose-unplaced { ct state invalid ip saddr @cluster-networks counter drop; }',
    `chain refuse-input { type filter hook input priority filter;
      jump lose-unplaced
      ct state new jump refuse
    }`,
    `chain refuse-forward { type filter hook forward priority filter;
      jump lose-unplaced
      ct state new jump refuse
      ${facts.alwaysEncrypts ? refuseStranded : ''}
    }`,
    // Such a packet from outside is not translated either, and so reaches the host, which knows no such connection. Its
    // reset has no ACK flag, unlike that of a program which aborts its own connection.
    'chain withhold-resets { type filter hook output priority filter; ct state invalid tcp flags == rst counter drop; }',
    'chain refuse-output { type filter hook output priority filter; ct state new jump refuse; }',
    `chain postrouting { type nat hook postrouting priority srcnat;
      ct mark and ${masqueradeMark} == ${masqueradeMark} ${hide}
      oif != "lo" ip saddr ${loopback} ${hide}
      ip saddr . ip daddr @hairpin ${hide}
      ct status dnat ct original ip daddr ${serviceCidr} ip saddr != @cluster-networks ${hide}
      ct status dnat ct original ip daddr @further-services ip saddr != @cluster-networks ${hide}
      ip saddr ${podCidr} ip daddr != @cluster-networks ${hide}
    }`,
  ]
}
