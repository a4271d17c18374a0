import type { Logger } from '../../../mesh/logger/logger.ts'
import { contains, formatAddress, gatewayOf, hostCidr, ofFamily, parseCidr } from '../address/address.ts'
import { bootProtocol, type RouteNetlink } from '../netlink/route.ts'
import { isCniDevice } from './cni-devices.ts'
import { withRouteNetlink } from './pod-network.ts'

/**
 * Makes the IPv6 gateway of new pods usable at once. The CNI plugin `ptp` 1.10 adds that address to the host's end of each
 * veth pair with duplicate address detection, so it would not answer the pod for 1 to 2 s. Does nothing without IPv6.
 */
export function activatePodGateways(podCidrs: readonly string[], log: Pick<Logger, 'debug'>): void {
  const [podCidr] = ofFamily(podCidrs, 'IPv6')
  if (podCidr === undefined) return
  const gateway = hostCidr(gatewayOf(podCidr))
  try {
    withRouteNetlink((netlink) => {
      for (const link of devicesWithoutGateway(netlink, podCidr)) {
        // Changing the flags of an address does not end a detection that has begun.
        netlink.removeAddress({ link, ...gateway })
        netlink.addAddress({ link, ...gateway })
      }
    })
  } catch (error) {
    // A pod may have been deleted meanwhile. The other pods only wait for the detection.
    log.debug('duplicate address detection was not skipped', { error: (error as Error).message })
  }
}

/** The plugin adds the route to a pod last, so a device that it is still setting up is left alone. */
function devicesWithoutGateway(netlink: RouteNetlink, podCidr: string): number[] {
  const [range, gateway] = [parseCidr(podCidr), formatAddress(gatewayOf(podCidr))]
  const toPods = netlink
    .routes()
    .filter(({ destination, protocol }) => protocol === bootProtocol && contains(range, destination.address))
  const waiting = new Set(toPods.map(({ link }) => link))
  for (const { link, address, isTentative } of netlink.addresses())
    if (!isTentative && formatAddress(address) === gateway) waiting.delete(link)
  return netlink.links().flatMap(({ name, index }) => (waiting.has(index) && isCniDevice(name) ? index : []))
}
