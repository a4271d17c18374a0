import { type Family, familyOfText, ofFamily } from '../address/address.ts'
import type { NodeFacts } from '../address/frontend.ts'
import { tunnelName, vxlanName } from '../netlink/device-names.ts'

/** Traffic that routers send to this node because of its BGP routes. */
export interface RoutedTraffic {
  /** Outside networks that may connect to pods directly. */
  podClients: readonly string[]
  /** The announced prefixes of LoadBalancer addresses. */
  servicePrefixes: readonly string[]
}

/** The members that may send unencrypted packets to this node's pods. */
export interface CleartextSenders extends Partial<RoutedTraffic> {
  /** Indexes of the devices by which plain routes of members lead here. */
  links: readonly number[]
  /** What comes by them: addresses of members and networks of their pods. */
  sources: readonly string[]
  /** Addresses from which members send VXLAN. */
  overlays: readonly string[]
  /** Members in other sites: each private address that is not reached from here, with its node's address in the mesh. */
  distant?: Readonly<Record<string, string>>
  /** For each neighbour's IPv4 address, this node's address in that network. Forwarded connections get it as their source. */
  ownAddresses?: Readonly<Record<string, string>>
}

/** IANA's VXLAN port is other overlays' too: one of our own. */
export const vxlanPort = 8483

export function sendersOfFamily(
  { links, sources, overlays, distant = {}, ownAddresses, podClients = [], servicePrefixes = [] }: CleartextSenders,
  family: Family,
): CleartextSenders {
  const pairs = Object.entries(distant).filter((pair) => pair.every((address) => familyOfText(address) === family))
  return {
    links,
    sources: ofFamily(sources, family),
    overlays: ofFamily(overlays, family),
    podClients: ofFamily(podClients, family),
    servicePrefixes: ofFamily(servicePrefixes, family),
    distant: Object.fromEntries(pairs),
    ownAddresses: family === 'IPv4' ? ownAddresses : undefined,
  }
}

/**
 * Guards the host's IPv4 side, also in an IPv6-only cluster. VXLAN is accepted only from members. Packets from or to
 * 127.0.0.0/8 must stay on the host, although `route_localnet` lets its own packets reach pods from there.
 */
export const hostGuard = {
  declarations: [
    'set overlay-sources { typeof ip saddr; }',
    // By the device that leads back to it: a private address says nothing on a wire to the outside.
    'chain guard-overlay { ip saddr @overlay-sources fib saddr . iif oif exists return; drop; }',
  ],
  rules: `iif != "lo" ip daddr 127.0.0.0/8 drop
      iif != "lo" ip saddr 127.0.0.0/8 drop
      udp dport ${vxlanPort} fib daddr type local jump guard-overlay`,
}

/** Pods also address their gateway from link-local addresses. */
const neighbourDiscovery = 'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } fib daddr type local return'

/**
 * Before connections are tracked. What is addressed to a pod here was not translated, so that no service
 * was asked: it comes from another pod of this node, by the tunnel or the overlay, or by a member's plain route.
 */
export function guardDeclarations(
  { family, podCidr, clusterCidrs, alwaysEncrypts }: NodeFacts,
  instance: string,
): string[] {
  // Covers what netlink/blackholes.ts cannot: packets for a removed node, and routes that a network manager has deleted.
  // Replies pass, because a Service's client may be in a local network that overlaps the cluster's ranges.
  const unlessCleartext = alwaysEncrypts
    ? ''
    : `ct direction original ip saddr ${podCidr} ip daddr != @plain-sources oifname != "${vxlanName(instance)}"`
  return [
    'set plain-links { typeof iif; }',
    'set plain-sources { typeof ip saddr; flags interval; auto-merge; }',
    'set pod-clients { typeof ip saddr; flags interval; auto-merge; }',
    'set routed-services { typeof ip daddr; flags interval; auto-merge; }',
    ...hostGuard.declarations,
    `chain guard-encryption { type filter hook postrouting priority raw;
      ip daddr { ${clusterCidrs.join(', ')} } ip daddr != ${podCidr} oifname != { "lo", "${tunnelName(instance)}" } ${unlessCleartext} drop
    }`,
    `chain guard-pods {
      iifname { "lo", "${tunnelName(instance)}", "${vxlanName(instance)}" } return
      ip saddr ${podCidr} fib saddr . iif oif exists return
      iif @plain-links ip saddr @plain-sources return
      ip saddr @pod-clients ip saddr != @cluster-networks return
      ${family === 'IPv6' ? neighbourDiscovery : ''}
      drop
    }`,
    `chain guard { type filter hook prerouting priority raw;
      ${family === 'IPv4' ? hostGuard.rules : ''}
      ip daddr ${podCidr} jump guard-pods
    }`,
    // The plugin "ptp" names pods' devices so. With another's address a pod would get past policies for that one.
    // A packet for a routed address that no Service has taken would bounce between the router and this node.
    `chain guard-senders { type filter hook forward priority filter - 3;
      ct state new iifname "veth*" fib saddr . iif oif missing counter drop
      ct state new ip daddr @routed-services iifname != "veth*" drop
    }`,
  ]
}

/** nft commands that let in these senders and no others. */
export function sendersCommands(
  {
    links,
    sources,
    overlays,
    distant = {},
    ownAddresses = {},
    podClients = [],
    servicePrefixes = [],
  }: CleartextSenders,
  table: string,
): string[] {
  const sets = {
    'plain-links': links,
    'plain-sources': sources,
    'overlay-sources': overlays,
    'pod-clients': podClients,
    'routed-services': servicePrefixes,
  }
  const pairsOf = (map: object): string[] => Object.entries(map).map((pair) => pair.join(' : '))
  const maps = { 'distant-nodes': pairsOf(distant), 'own-addresses': pairsOf(ownAddresses) }
  return Object.entries({ ...sets, ...maps }).flatMap(([set, elements]) => [
    `flush ${set in maps ? 'map' : 'set'} ${table} ${set}`,
    ...(elements.length === 0 ? [] : [`add element ${table} ${set} { ${elements.join(', ')} }`]),
  ])
}
