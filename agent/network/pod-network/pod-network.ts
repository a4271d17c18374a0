import { join } from 'node:path'
import type { Logger } from '../../../mesh/logger/logger.ts'
import {
  addressOf,
  contains,
  familyOf,
  familyOfText,
  formatAddress,
  gatewayOf,
  hostCidr,
  parseCidr,
} from '../address/address.ts'
import { uncoverLocalNetworks } from '../netlink/blackholes.ts'
import { serviceDeviceNames } from '../netlink/device-names.ts'
import { type Link, RouteNetlink, skeinRouteProtocol } from '../netlink/route.ts'
import { removeCniConfiguration, writeCniConfiguration } from './cni-configuration.ts'
import { recordForwarding, restoreForwarding } from './forwarding.ts'
import { ensureServiceDevice, ipv6Obstacle } from './ipv6-host.ts'
import { findOverlaps, type Overlaps } from './overlap.ts'

/** A node's addresses and the cluster's ranges, all of one family. */
export interface HostRanges {
  /** The node's own address; given to `lo` where no device has it. */
  nodeAddress: string
  podCidr: string
  clusterCidr: string
  serviceCidr: string
  /** Addresses of the nodes in the mesh. */
  nodeCidr?: string
}

/** The ranges are those of the primary family. */
export interface PodNetworkOptions extends HostRanges {
  instance: string
  /** ClusterIPs that this node answers itself: earlier releases had them on `lo`. */
  ownServiceAddresses: string[]
  cniDirectory: string
  /** For what outlives a restart. */
  stateDirectory: string
  /** Of pods' devices; by default that of the device to the outside. */
  mtu?: number
  log: Logger
}

/** A range that cannot be used; the message names it and what to do. */
export class UnusableRangeError extends Error {
  override readonly name = 'UnusableRangeError'
}

const defaultMtu = 1500

/** Where the runtime's plugin remembers which pod has which address. */
export const podAddressesDirectory = (stateDirectory: string): string => join(stateDirectory, 'pod-addresses')

/** Prepares the host and the runtime for pods of the primary family. Safe to repeat. */
export function preparePodNetwork(options: PodNetworkOptions): void {
  prepareFamily(options, options)
  configureCni(options)
}

/**
 * What the host needs before the first pod: the node's address on `lo`, and the route that lets the host's own programs use
 * Services. Forwarding waits for its rules. Safe to repeat. Throws with what is wrong and what to do.
 */
export function prepareFamily(options: PodNetworkOptions, ranges: HostRanges): void {
  const { errors, warnings } = checkHost(ranges)
  if (errors.length > 0) {
    withRouteNetlink(uncoverLocalNetworks)
    throw new UnusableRangeError(errors[0])
  }
  for (const warning of warnings) options.log.warn(warning)
  withRouteNetlink((netlink) => {
    const links = netlink.links()
    const loopback = links.find(({ name }) => name === 'lo')!
    netlink.setUp(loopback.index)
    const onLoopback = (address: Uint8Array) => ({ link: loopback.index, ...hostCidr(address) })
    for (const text of options.ownServiceAddresses) netlink.removeAddress(onLoopback(addressOf(text)))
    const node = addressOf(ranges.nodeAddress)
    if (!isElsewhere(node, netlink, links)) netlink.addAddress(onLoopback(node))
    // The ingress proxy connects from the gateway's address, also while no pod's device has it. After a node has got
    // another range, its former gateway is another node's.
    const gateway = gatewayOf(ranges.podCidr)
    const gateways = netlink
      .addresses()
      .filter(({ link, address }) => link === loopback.index && contains(parseCidr(ranges.clusterCidr), address))
    // A gateway lasts until the next boot, and so shows that the forwarding may be Skein's own.
    if (gateways.length === 0) recordForwarding(familyOf(node), options.stateDirectory)
    for (const known of gateways)
      if (formatAddress(known.address) !== formatAddress(gateway)) netlink.removeAddress(known)
    netlink.addAddress(onLoopback(gateway))
    const isIpv6 = familyOf(node) === 'IPv6'
    // Where a program's packets to a service would go if the rules did not lead them to an endpoint. Only the address
    // they leave with matters.
    netlink.replaceRoute({
      destination: parseCidr(ranges.serviceCidr),
      link: isIpv6 ? ensureServiceDevice(netlink, options.instance) : loopback.index,
      source: node,
      protocol: skeinRouteProtocol,
    })
  })
}

/** Sets the ranges from which new pods get their addresses. */
export function configureCni(options: PodNetworkOptions, secondaryPodCidr?: string): void {
  const {
    cniDirectory: directory,
    podCidr,
    mtu = withRouteNetlink((netlink) => outsideMtu(netlink, podCidr)),
  } = options
  const stateDirectory = podAddressesDirectory(options.stateDirectory)
  writeCniConfiguration({ directory, stateDirectory, podCidr, secondaryPodCidr, mtu })
}

/** Removes what the functions above made. */
export function removePodNetwork(options: PodNetworkOptions, secondary?: HostRanges): void {
  removeCniConfiguration(options.cniDirectory)
  const own = [options, ...(secondary ? [secondary] : [])].flatMap(({ nodeAddress, podCidr }) => [
    nodeAddress,
    formatAddress(gatewayOf(podCidr)),
  ])
  const removed = new Set([...own, ...options.ownServiceAddresses])
  withRouteNetlink((netlink) => {
    for (const route of netlink.routes()) if (route.protocol === skeinRouteProtocol) netlink.removeRoute(route)
    netlink.removeLink(serviceDeviceNames(options.instance)[0])
    const loopback = netlink.links().find(({ name }) => name === 'lo')!
    for (const { link, address } of netlink.addresses())
      if (link === loopback.index && removed.has(formatAddress(address)))
        netlink.removeAddress({ link, ...hostCidr(address) })
    for (const family of ['IPv4', 'IPv6'] as const) restoreForwarding(family, netlink, options.stateDirectory)
  })
}

/** Whether this host can use the ranges. Changes nothing. */
export function checkHost({
  clusterCidr,
  serviceCidr,
  nodeCidr,
}: Omit<HostRanges, 'nodeAddress' | 'podCidr'>): Overlaps {
  const obstacle = familyOfText(clusterCidr) === 'IPv6' ? ipv6Obstacle() : undefined
  if (obstacle !== undefined) return { errors: [obstacle], warnings: [] }
  const ranges = [
    { name: 'the pod range (--cluster-cidr)', cidr: clusterCidr },
    { name: 'the service range (--service-cidr)', cidr: serviceCidr },
    ...(nodeCidr === undefined ? [] : [{ name: 'the node range (--node-cidr)', cidr: nodeCidr }]),
  ]
  return withRouteNetlink((netlink) => findOverlaps(ranges, netlink.routes(), netlink.links()))
}

export function withRouteNetlink<T>(use: (netlink: RouteNetlink) => T): T {
  const netlink = new RouteNetlink()
  try {
    return use(netlink)
  } finally {
    netlink.close()
  }
}

/** Whether another device than `lo` and Skein's own has the address. */
function isElsewhere(address: Uint8Array, netlink: RouteNetlink, links: Link[]): boolean {
  const isOwnDevice = ({ name }: Link) => name === 'lo' || name.startsWith('skx-') || name.startsWith('skt-')
  const own = new Set(links.filter(isOwnDevice).map(({ index }) => index))
  const text = formatAddress(address)
  return netlink.addresses().some((known) => !own.has(known.link) && formatAddress(known.address) === text)
}

/** MTU of the device of the default route. */
function outsideMtu(netlink: RouteNetlink, podCidr: string): number {
  const route = netlink
    .routes()
    .find(
      ({ destination }) => destination.prefixLength === 0 && familyOf(destination.address) === familyOfText(podCidr),
    )
  return netlink.links().find(({ index }) => index === route?.link)?.mtu ?? defaultMtu
}
