import { existsSync } from 'node:fs'
import type { Logger } from '../../../mesh/logger/logger.ts'
import {
  addressOf,
  contains,
  type Family,
  familyOfText,
  formatAddress,
  formatCidr,
  gatewayOf,
  hostCidr,
  parseCidr,
} from '../address/address.ts'
import { probeAddresses } from '../address/probe-addresses.ts'
import { probeName, tunnelName } from '../netlink/device-names.ts'
import { bootProtocol, type Link, type Route, type RouteNetlink, skeinRouteProtocol } from '../netlink/route.ts'
import { isCniDevice, readCniDevices } from './cni-devices.ts'
import { conntrackLimits, raiseConntrackLimits } from './connection-tracking.ts'
import { enableForwarding, forwardingSysctl } from './forwarding.ts'
import { ensureServiceDevice, keepRouterAdvertisements } from './ipv6-host.ts'
import { enableLoopbackRouting, loopbackRouting } from './loopback.ts'
import { OpenSysctls, readSysctl, setSysctl } from './sysctl.ts'

/** The addresses are of one family. A dual-stack node has a `HostRepair` for each. */
export interface HostRepairOptions {
  nodeAddress: string
  podCidr: string
  serviceCidr: string
  instance: string
  stateDirectory: string
  /** Replaces the CNI library's cache directory in tests. */
  cniResults?: string
  log: Logger
}

/** A device that has no CNI result after this many lookups belongs to another program. */
const maxLookups = 40
const forwardingOf = (device: string): string => `net/ipv4/conf/${device}/forwarding`

/**
 * Puts back what the pod network needs of the host when another program has reset it: `sysctl --system`, a network manager
 * that removes foreign routes, or an administrator. Routes to other nodes and the nftables rules have keepers of their own.
 */
export class HostRepair {
  /** Settings put back since the start. */
  repairs = 0
  readonly #netlink: RouteNetlink
  readonly #options: HostRepairOptions
  readonly #family: Family
  /** The route to each pod by its device's index. The CNI plugin made it, and it goes only with the device. */
  #podRoutes = new Map<number, Route>()
  /** How often the CNI results were searched for each device without a route, by its index. */
  #lookups = new Map<number, number>()
  /** Devices that packets of pods come in by. */
  #devices: string[] = []
  readonly #sysctls = new OpenSysctls()
  readonly #conntrackLimits = conntrackLimits()

  constructor(netlink: RouteNetlink, options: HostRepairOptions) {
    this.#netlink = netlink
    this.#options = options
    this.#family = familyOfText(options.podCidr)
  }

  /** Cheap enough for every few seconds. Throws when forwarding cannot be turned on. */
  settings(): void {
    const { stateDirectory } = this.#options
    const sysctls = this.#sysctls
    const forwarding = forwardingSysctl[this.#family]
    if (sysctls.read(forwarding) !== 1 && readSysctl(forwarding) === '0')
      this.#repair(forwarding.replaceAll('/', '.'), () => enableForwarding(this.#family, this.#netlink, stateDirectory))
    if (this.#family === 'IPv4') {
      // systemd-networkd resets it for single devices.
      for (const name of this.#devices) if (sysctls.read(forwardingOf(name)) !== 1) this.#letForward(name)
      // Where the kernel refuses this or the limits below, the start has logged it.
      if (sysctls.read(loopbackRouting) !== 1) enableLoopbackRouting(stateDirectory)
    }
    if (!this.#conntrackLimits.every(([path, least]) => sysctls.read(path) >= least)) raiseConntrackLimits()
    // A CNI result is written after the device's last change.
    if (this.#awaitsCniResult()) this.routes()
  }

  close(): void {
    this.#sysctls.close()
  }

  /** To be called when devices, addresses or routes have changed. Throws NetlinkError. */
  routes(): void {
    const { nodeAddress, serviceCidr, instance } = this.#options
    const netlink = this.#netlink
    // Otherwise the files of devices that are gone would stay open.
    this.#sysctls.close()
    const links = netlink.links()
    for (const { name, index, isUp } of links)
      if (!isUp && ['lo', tunnelName(instance)].includes(name))
        this.#repair(`device ${name}`, () => netlink.setUp(index))
    const link = links.find(({ name }) => name === 'lo')!.index
    const source = addressOf(nodeAddress)
    if (!netlink.addresses().some(({ address }) => formatAddress(address) === nodeAddress))
      this.#repair(`address ${nodeAddress}`, () => netlink.addAddress({ link, ...hostCidr(source) }))
    const gateway = gatewayOf(this.#options.podCidr)
    if (!netlink.addresses().some((one) => one.link === link && formatAddress(one.address) === formatAddress(gateway)))
      this.#repair(`address ${formatAddress(gateway)}`, () => netlink.addAddress({ link, ...hostCidr(gateway) }))
    const routes = netlink.routes()
    const serviceLink = this.#family === 'IPv6' ? ensureServiceDevice(netlink, instance) : link
    const toServices = { destination: parseCidr(serviceCidr), link: serviceLink, source, protocol: skeinRouteProtocol }
    if (!routes.some((route) => route.link === serviceLink && destinationOf(route) === destinationOf(toServices)))
      this.#repair(`route ${serviceCidr}`, () => netlink.replaceRoute(toServices))
    this.#keepPodRoutes(links, routes)
    if (this.#family === 'IPv6') {
      keepRouterAdvertisements(netlink, this.#options.stateDirectory)
      return
    }
    // A new device takes this from `conf.default`, which hardening guides turn off. The probes' older devices would still pass.
    for (const { index, name } of links) if (this.#podRoutes.has(index)) this.#letForward(name)
    const used = routes.filter(
      ({ protocol, destination }) => protocol === skeinRouteProtocol || destination.prefixLength === 0,
    )
    const indexes = new Set(
      used.filter(({ destination }) => destination.address.length === 4).map((route) => route.link),
    )
    this.#devices = links.filter(({ index }) => index !== link && indexes.has(index)).map(({ name }) => name)
  }

  #keepPodRoutes(links: Link[], routes: Route[]): void {
    const range = parseCidr(this.#options.podCidr)
    const devices = new Set(links.filter(({ name, isUp }) => isUp && name.startsWith('veth')).map(({ index }) => index))
    // With IPv6, the gateway's address has a route on each pod's device too.
    const gateway = formatAddress(gatewayOf(this.#options.podCidr))
    const present = routes.filter(
      ({ destination: { address, prefixLength } }) =>
        prefixLength === address.length * 8 && contains(range, address) && formatAddress(address) !== gateway,
    )
    const routed = new Set(present.map(destinationOf))
    const lost = [...this.#podRoutes.values()].filter(
      (route) => devices.has(route.link!) && !routed.has(destinationOf(route)),
    )
    const all = [...present.filter(({ link }) => devices.has(link!)), ...lost]
    this.#podRoutes = new Map(all.map((route) => [route.link!, route]))
    for (const route of lost) this.#repair(`route ${destinationOf(route)}`, () => this.#netlink.replaceRoute(route))
    this.#restoreUnseenRoutes(links.filter(({ index }) => devices.has(index) && !this.#podRoutes.has(index)))
  }

  /** If systemd-networkd's configuration matches a new device, it removes the route before the agent has seen it. */
  #restoreUnseenRoutes(unrouted: Link[]): void {
    const { podCidr, instance, cniResults } = this.#options
    const candidates = unrouted.filter(({ name }) => isCniDevice(name))
    this.#lookups = new Map(candidates.map(({ index }) => [index, (this.#lookups.get(index) ?? 0) + 1]))
    const addresses = this.#awaitsCniResult() ? readCniDevices(this.#family, cniResults) : new Map<string, string>()
    for (const end of ['client', 'target'] as const)
      addresses.set(probeName(instance, end), probeAddresses(podCidr)[end])
    const routed = new Set([...this.#podRoutes.values()].map(destinationOf))
    for (const { name, index } of unrouted) {
      const address = addresses.get(name)
      if (!address || !contains(parseCidr(podCidr), addressOf(address))) continue
      const route = { destination: hostCidr(addressOf(address)), link: index, protocol: bootProtocol }
      if (routed.has(destinationOf(route))) continue
      this.#repair(`route ${destinationOf(route)}`, () => this.#netlink.replaceRoute(route))
      this.#podRoutes.set(index, route)
    }
  }

  #awaitsCniResult(): boolean {
    return [...this.#lookups.values()].some((count) => count <= maxLookups)
  }

  #letForward(device: string): void {
    const path = forwardingOf(device)
    // It may have gone since it was listed.
    if (!existsSync(`/proc/sys/${path}`) || readSysctl(path) === '1') return
    this.#repair(path.replaceAll('/', '.'), () => setSysctl(path, '1', 'for pods to be reachable'))
  }

  #repair(what: string, restore: () => void): void {
    restore()
    this.repairs++
    this.#options.log.warn('another program has changed a setting that pods need; it is restored', { setting: what })
  }
}

const destinationOf = ({ destination }: Route): string => formatCidr(destination)
