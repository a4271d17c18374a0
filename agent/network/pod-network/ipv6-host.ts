import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isPodLink, serviceDeviceNames } from '../netlink/device-names.ts'
import type { RouteNetlink } from '../netlink/route.ts'
import { readSysctl, setSysctl } from './sysctl.ts'

const conf = 'net/ipv6/conf'
export const ipv6Forwarding = `${conf}/all/forwarding`
/** This file exists if IPv6 forwarding was off before Skein turned it on. */
const noteName = 'ipv6-forwarding-was-off'
/** The value of `accept_ra` with which a device accepts router advertisements although it forwards. */
const despiteForwarding = '2'

/** Why pods on this host cannot have IPv6 addresses, and what to do. Undefined if they can. */
export function ipv6Obstacle(): string | undefined {
  if (!existsSync(`/proc/sys/${conf}`)) return 'the kernel has no IPv6: remove ipv6.disable=1 from its command line'
  const disabled = ['all', 'default', 'lo'].find((device) => readSysctl(`${conf}/${device}/disable_ipv6`) !== '0')
  return disabled && `IPv6 is disabled: set the sysctl net.ipv6.conf.${disabled}.disable_ipv6 to 0`
}

/**
 * Prepares for IPv6 forwarding. With it, Linux deletes the default routes that it learned from router advertisements, and ignores
 * further ones, unless `accept_ra` is 2. So that is set first, on the devices that accept advertisements now.
 */
export function keepAdvertisedRoutes(netlink: RouteNetlink, stateDirectory: string): void {
  mkdirSync(stateDirectory, { recursive: true, mode: 0o700 })
  writeFileSync(join(stateDirectory, noteName), '')
  keepRouterAdvertisements(netlink, stateDirectory)
}

/**
 * Also covers devices that appear later, such as a modem. `conf.default` is left alone, or containers could advertise
 * themselves as the host's router. Does nothing on a host that was a router before.
 */
export function keepRouterAdvertisements(netlink: RouteNetlink, stateDirectory: string): void {
  if (!existsSync(join(stateDirectory, noteName))) return
  const uplinks = netlink.routes().flatMap(({ destination, link }) => (destination.prefixLength === 0 ? [link] : []))
  const withIpv6 = new Set(readdirSync(`/proc/sys/${conf}`))
  for (const { name, index } of netlink.links()) {
    // A bridge such as br-lan has the name of a container network, but may be the uplink.
    if (!withIpv6.has(name) || (isPodLink(name) && !uplinks.includes(index))) continue
    const path = `${conf}/${name}/accept_ra`
    if (readSysctl(path) === '1') setSysctl(path, despiteForwarding, 'for the host to keep its IPv6 default route')
  }
}

/**
 * Returns the index of the device for the route to the IPv6 Service range, which is created if it is missing. Linux rejects
 * packets on an IPv6 route to `lo` before the Service rules see them. Every host has veth, but not every host has dummy.
 */
export function ensureServiceDevice(netlink: RouteNetlink, instance: string): number {
  const [name, otherName] = serviceDeviceNames(instance)
  const ends = () => netlink.links().filter((link) => link.name === name || link.name === otherName)
  if (ends().length === 0)
    netlink.addVeth({ name, hardwareAddress: Uint8Array.of(0x02, 0x50, 0, 0, 0, 6) }, { name: otherName })
  const links = ends()
  for (const { index, isUp } of links) if (!isUp) netlink.setUp(index)
  return links.find((link) => link.name === name)!.index
}
