/** At which of a server's addresses its LoadBalancer Services and Ingresses are offered. Pure. */
import { addressOf } from '../address/address.ts'
import { isAssignable, isPrivate } from '../address/private.ts'
import { isPodLink } from '../netlink/device-names.ts'
import { isIpv4 } from './node-report.ts'

export interface DeviceAddress {
  device: string
  address: string
}

/** VPNs and mobile data: clients of the site are rarely there. */
const remoteDevices = /^(wg|tun|tap|tailscale|zt|nebula|wt\d|ipsec|vti|nordlynx|wwan|wwp|wwx)/

/** The devices of the default routes in /proc/net/route, the preferred one first. */
export function defaultDevices(table: string): string[] {
  return table
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, destination, , , , , , mask]) => destination === '00000000' && mask === '00000000')
    .sort((one, other) => Number(one[6]) - Number(other[6]))
    .map(([device]) => device!)
}

/**
 * One IPv4 address: a public one, else that of the default route, else that of another network, else that of a VPN. A public
 * address on a second device comes with the address of the default route. Empty when the server has no IPv4 address.
 */
export function detectAddresses(all: readonly DeviceAddress[], defaults: readonly string[]): string[] {
  const usable = all.filter(
    ({ device, address }) =>
      isIpv4(address) && isAssignable(addressOf(address)) && (defaults.includes(device) || !isPodLink(device)),
  )
  const isPublic = ({ address }: DeviceAddress) => !isPrivate(addressOf(address))
  const local = usable.filter(({ device, address }) => !remoteDevices.test(device) && !address.startsWith('169.254.'))
  const ofDefault = defaults
    .map((name) => local.filter(({ device }) => device === name))
    .find(({ length }) => length > 0)
  const open = ofDefault?.find(isPublic) ?? local.find(isPublic)
  const main = open && ofDefault?.includes(open) ? undefined : ofDefault?.[0]
  const chosen = [open, main].filter((one) => one !== undefined)
  return (chosen.length > 0 ? chosen : [...local, ...usable].slice(0, 1)).map(({ address }) => address)
}
