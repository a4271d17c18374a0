import { existsSync } from 'node:fs'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { tryProgramSync } from '../../../../../mesh/program/program.ts'
import { CommandError } from '../../../../framework/command.ts'
import { type Cidr, familyOf, formatAddress, formatCidr } from '../../../../network/address/address.ts'
import { bootProtocol, RouteNetlink } from '../../../../network/netlink/route.ts'
import { closeDevice, openTun } from '../../../../network/tunnel/device.ts'
import type { ClusterNetwork } from '../protocol/messages.ts'
import { captureChains, type LoopbackPorts } from './capture-rules.ts'
import { createOwnedTable } from './owned-table.ts'
import { devicePrefix, planRanges, type RangePlan } from './range-plan.ts'

interface CaptureOptions {
  excluded: readonly Cidr[]
  hasDns: boolean
  ports: readonly LoopbackPorts[]
  log: Logger
}

/**
 * The changes to this machine's network: a TUN device with routes, and an nftables table. Each belongs to a file
 * descriptor, so the kernel removes both however the process ends.
 */
export class Capture {
  readonly device = `${devicePrefix}${process.pid}`
  readonly #netlink = new RouteNetlink()
  #network: ClusterNetwork | undefined
  #tun: number | undefined
  #table: { close(): void } | undefined
  #generation = 0
  #routed: Cidr[] = []
  #reported: string[] = []

  constructor(private readonly options: CaptureOptions) {}

  /** Throws CommandError if a range overlaps a network of this machine, or the kernel refuses. */
  apply(network: ClusterNetwork): void {
    if (Bun.deepEquals(network, this.#network)) return
    const { ranges, conflicts } = this.#plan(network)
    if (conflicts.length > 0) throw new CommandError(conflicts.join('; '))
    try {
      this.#install(ranges, network.domain)
    } catch (error) {
      throw new CommandError(
        `${(error as Error).message}: skein connect needs root, and Linux 5.12 or later with nftables and TUN`,
      )
    }
    this.#network = network
    this.reportOverlaps()
  }

  /** Logs new overlaps. The cluster keeps its addresses, so that a network cannot attract its traffic with a route. */
  reportOverlaps(): void {
    if (this.#network === undefined) return
    const { conflicts, warnings } = this.#plan(this.#network)
    const lines = [...conflicts, ...warnings]
    for (const line of lines) if (!this.#reported.includes(line)) this.options.log.warn(line)
    this.#reported = lines
  }

  close(): void {
    this.#table?.close()
    if (this.#tun !== undefined) closeDevice(this.#tun)
    this.#netlink.close()
  }

  #plan({ ranges }: ClusterNetwork): RangePlan {
    const names = new Map(this.#netlink.links().map(({ index, name }) => [index, name]))
    const routes = this.#netlink
      .routes()
      .map(({ destination, link = 0 }) => ({ destination, device: names.get(link) ?? 'unknown' }))
    return planRanges(
      ranges,
      this.options.excluded,
      routes.filter(({ device }) => device !== this.device),
    )
  }

  /** Adds the new routes and rules before it removes the old ones, so that open connections continue. */
  #install(ranges: Cidr[], domain: string): void {
    const { ports, hasDns, log } = this.options
    const netlink = this.#netlink
    this.#tun ??= openTun(this.device)
    const link = netlink.links().find(({ name }) => name === this.device)!.index
    netlink.setUp(link)
    const sources: string[] = []
    for (const [family, destinations] of Map.groupBy(ranges, ({ address }) => familyOf(address))) {
      if (!ports.some((one) => one.family === family)) {
        log.warn(`${destinations.map(formatCidr).join(', ')} cannot be reached: ${family} is disabled on this machine`)
        continue
      }
      // A source address that does not depend on the machine's present network.
      const { address } = destinations[0]!
      netlink.addAddress({ link, address, prefixLength: address.length * 8 })
      sources.push(formatAddress(address))
      for (const destination of destinations) netlink.replaceRoute({ destination, link, protocol: bootProtocol })
    }
    const chains = captureChains({ ranges, ports, domain: hasDns ? domain : undefined })
    const table = createOwnedTable(`skein-connect-${process.pid}-${++this.#generation}`, chains)
    this.#table?.close()
    this.#table = table
    for (const destination of this.#routed)
      if (!ranges.some((one) => Bun.deepEquals(one, destination)))
        netlink.removeRoute({ destination, link, protocol: bootProtocol })
    this.#routed = ranges
    if (hasDns && sources[0]) this.#configureResolved(sources[0], domain)
  }

  /** systemd-resolved sends no query for `.local` unless a device has that domain. It forgets the settings with the device. */
  #configureResolved(server: string, domain: string): void {
    const program = Bun.which('resolvectl')
    if (program === null || !existsSync('/run/systemd/resolve/io.systemd.Resolve')) return
    const settings = {
      domain: `~svc.${domain}`,
      'default-route': 'no',
      llmnr: 'no',
      dnssec: 'no',
      dnsovertls: 'no',
      dns: server,
    }
    for (const [name, value] of Object.entries(settings)) {
      const { success, stderr } = tryProgramSync([program, name, this.device, value], 2000)
      if (success) continue
      this.options.log.warn("systemd-resolved may not resolve the cluster's names", { error: stderr.toString().trim() })
      return
    }
  }
}
