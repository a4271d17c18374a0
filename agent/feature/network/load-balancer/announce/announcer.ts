import type { Client } from '../../../../../api/client/client.ts'
import type { EventSink, EventType } from '../../../../../api/client/event/event-sink.ts'
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { contains, parseAddress } from '../../../../network/address/address.ts'
import type { Frontend } from '../../../../network/address/frontend.ts'
import { RouteNetlink } from '../../../../network/netlink/route.ts'
import type { NetworkAccess } from '../../../../network/network-access.ts'
import type { PackedNft } from '../../../../network/nftables/nft-program.ts'
import { networksAnnotation, networksOf, type Plan } from '../../../../network/ownership/announcement-plan.ts'
import type { ApiAddress } from '../../../../network/ownership/api-address.ts'
import { assignToDevices, type HostNetwork, localNetworks, takenAddresses } from '../election/devices.ts'
import type { ResponderFiles, ResponderReport } from '../responder/files.ts'
import { ResponderLauncher } from '../responder/launcher.ts'
import { announcementsOf } from './announcements.ts'
import { routedRelays, type Served, servedOfApi, servedOfPlan } from './served-addresses.ts'
import {
  addressConflict,
  addressNotServed,
  addressTaken,
  announcementFailed,
  apiAddressUnreachable,
  handoverFailed,
  responderFailing,
} from './warnings.ts'

export interface AnnouncerOptions {
  client: Client
  events: EventSink
  access: NetworkAccess
  nodeName: string
  files: ResponderFiles
  connectionsPath: string
  nft?: PackedNft
  /** Where this node's API listens. Absent on an edge node. */
  apiEndpoint?: ApiAddress
  /** See `Responder.isFallback`. */
  isFallback?: boolean
  /** The keys that authenticate bids: one, or more during a key rotation. */
  keys(): Uint8Array[]
  /** See `commonKeyOf`. */
  commonKey: Uint8Array
  log: Logger
}

/** The interval for reading the host's interfaces. Other nodes notice a lost carrier at once. */
const lookMs = 3000
/** A proxy that the agent has not observed within this time of its start counts as not serving. */
const proxyUnknownMs = 120_000
const reportRetryMs = 60_000

type Fault = [address: string, warning: Warning]

/** Announces this node's share of the pool and API addresses. */
export class Announcer {
  readonly #options: AnnouncerOptions
  readonly #netlink = new RouteNetlink()
  readonly #responder: ResponderLauncher
  readonly #startedMs = performance.now()
  #plan: Plan = { addresses: [], groups: [] }
  #services = new Set<string>()
  #api: ApiAddress[] = []
  #refused: Fault[] = []
  #told = new Set<string>()
  readonly #reconciler = new Reconciler({
    reconcile: async () => {
      await this.#look()
      return this.#plan.addresses.length + this.#api.length > 0 ? lookMs : undefined
    },
    failed: ({ message }) => this.#options.log.error('addresses cannot be announced; trying again', { error: message }),
    retry: lookMs,
  })
  /** By `performance.now()`: when the networks may be reported again. */
  #nextReportMs = 0

  constructor(options: AnnouncerOptions) {
    this.#options = options
    this.#responder = new ResponderLauncher(options.files, options.log)
    options.access.followProxy(() => this.#reconciler.wake())
    options.access.followServices((key) => this.#services.has(key) && this.#reconciler.wake())
  }

  set(plan: Plan, api: ApiAddress[]): void {
    this.#plan = plan
    this.#services = new Set(plan.addresses.flatMap(({ services }) => services))
    this.#api = api
    this.#reconciler.wake()
  }

  /** The announcing node of each address on this node's networks. */
  get holders(): Map<string, string> {
    return new Map(this.#responder.report?.holders)
  }

  get warnings(): Warning[] {
    const { report } = this.#responder
    return [
      ...this.#faults(report).map(([, warning]) => warning),
      ...(report?.faults ?? []).map(([device, reason]) => announcementFailed(device, reason)),
      ...(report?.handoverProblem ? [handoverFailed(report.handoverProblem)] : []),
      ...(this.#responder.isFailing ? [responderFailing()] : []),
      ...this.#unreachedApi,
    ]
  }

  /** With `keepsAddresses`, the responder continues until the next agent starts. Otherwise other nodes take over at once. */
  async stop({ keepsAddresses }: { keepsAddresses: boolean }): Promise<void> {
    await this.#reconciler.stop()
    this.#netlink.close()
    if (keepsAddresses) this.#responder.detach()
    else await this.#responder.stop()
  }

  keysChanged(): void {
    this.#reconciler.wake()
  }

  get #site(): string | undefined {
    const { access, nodeName } = this.#options
    return siteOf(access.nodes().find(({ metadata }) => metadata?.name === nodeName))
  }

  get #planHere(): Plan {
    const own = this.#site
    return { ...this.#plan, addresses: this.#plan.addresses.filter(({ site }) => !site || site === own) }
  }

  async #look(): Promise<void> {
    const { access, nodeName, apiEndpoint, keys, commonKey, isFallback, files, connectionsPath, nft } = this.#options
    const host = { links: this.#netlink.links(), routes: this.#netlink.routes(), addresses: this.#netlink.addresses() }
    const taken = takenAddresses(host)
    const site = this.#site
    const plan = this.#planHere
    const ofSite = new Set(plan.addresses.flatMap((one) => (one.site ? one.address : [])))
    // An edge node must not stop an announcement in another site by reporting the address as its own.
    for (const node of access.nodes().filter((node) => !isEdgeNode(node) || siteOf(node) === site))
      for (const { address } of node.status?.addresses ?? [])
        if (siteOf(node) === site || !ofSite.has(address)) taken.set(address, 'a node')
    const ofApi = apiEndpoint ? servedOfApi(this.#api, apiEndpoint) : []
    const isProxyOverdue = performance.now() - this.#startedMs > proxyUnknownMs
    const isProxyServing = () => access.isProxyServing() ?? (isProxyOverdue ? false : undefined)
    const { wires: previous } = this.#responder
    const followed = new Set(previous.flatMap(({ wishes }) => wishes.map(({ address }) => address)))
    const served = [...servedOfPlan(plan, nodeName, { ...access, isProxyServing }, followed), ...ofApi]
    const isCordoned = access.nodes().find(({ metadata }) => metadata?.name === nodeName)?.spec?.unschedulable
    const { free = [], refused = [] } = Object.groupBy(served, ({ wish }) =>
      taken.has(wish.address) ? 'refused' : 'free',
    )
    this.#refused = refused
      .filter(({ wish }) => wish.canServe !== false)
      .map(({ wish: { address } }) => [address, addressTaken(address, taken.get(address)!)])
    void access.leadHere('api-address', this.#apiFrontends)
    const wires = assignToDevices(
      free.map(({ wish }) => ({ ...wish, isReluctant: isCordoned || access.isShuttingDown() })),
      host,
      previous,
    )
    const placed = new Set(wires.flatMap(({ wishes }) => wishes.map(({ address }) => address)))
    const relays = free.flatMap((one) => one.relays).filter(({ address }) => placed.has(address))
    relays.push(...routedRelays(plan, access).filter(({ address }) => !taken.has(address) && !placed.has(address)))
    this.#tellNetworks(host)
    // Before the order, which throws if the responder cannot be started.
    this.#observe(ofApi, host, placed)
    if (wires.length + relays.length === 0) await this.#responder.stop()
    else
      this.#responder.order({
        node: nodeName,
        keys: keys().map((key) => key.toHex()),
        commonKey: commonKey.toHex(),
        isFallback,
        wires,
        relays,
        apiAddresses: ofApi.map(({ wish }) => wish.address),
        agentPid: process.pid,
        connectionsPath,
        table: files.table,
        nft,
      })
    this.#tell()
  }

  #observe(ofApi: readonly Served[], host: HostNetwork, placed: ReadonlySet<string>): void {
    const { access, nodeName } = this.#options
    const evidence = {
      nodeName,
      nodes: access.nodes(),
      avoided: access.surroundings().avoided,
      networks: localNetworks(host),
      followed: placed,
      report: this.#responder.report,
    }
    const apiAddresses = ofApi.map(({ wish }) => wish.address)
    access.publications.setAnnouncements(announcementsOf(this.#planHere, apiAddresses, evidence))
  }

  get #apiFrontends(): Frontend[] {
    const { apiEndpoint } = this.#options
    if (!apiEndpoint) return []
    const endpoints = [{ address: apiEndpoint.host, port: apiEndpoint.port, isLocal: false }]
    return this.#api
      .filter(({ host }) => parseAddress(host)?.length === 4)
      .map(({ host: address, port }) => ({ address, protocol: 'tcp', port, endpoints, scope: 'cluster' }))
  }

  get #unreachedApi(): Warning[] {
    const networks = this.#options.access
      .nodes()
      .filter((node) => !isEdgeNode(node))
      .map(networksOf)
    return this.#api.flatMap(({ host }) => {
      const address = parseAddress(host)
      if (address?.length === 4 && this.#options.apiEndpoint?.host.includes(':'))
        return addressNotServed(`--api-address ${host}`, "the cluster's primary family is IPv6; choose an IPv6 address")
      if (!address || networks.some((ofNode) => ofNode?.some((network) => contains(network, address)) ?? true))
        return []
      return apiAddressUnreachable(host)
    })
  }

  #faults(report: ResponderReport | undefined): Fault[] {
    const strangers = (report?.strangers ?? []).map(([address, hardware]): Fault => {
      const device = hardware.match(/../g)!.join(':')
      return [address, addressConflict(address, device)]
    })
    const relays = (report?.relayErrors ?? []).map(
      ([address, endpoint, reason]): Fault => [address, addressNotServed(endpoint, reason)],
    )
    return [...this.#refused, ...strangers, ...relays]
  }

  /** Reports new announcements and failures in the log and as events on the Services. */
  #tell(): void {
    const { access, events, nodeName, log } = this.#options
    const before = this.#told
    this.#told = new Set()
    const say = (address: string, type: EventType, reason: string, message: string) => {
      this.#told.add(message)
      if (before.has(message)) return
      log[type === 'Normal' ? 'info' : 'warn'](message)
      for (const key of this.#planHere.addresses.find((planned) => planned.address === address)?.services ?? []) {
        const object = access.service(key)
        if (object) events.record({ object, type, reason, message, component: 'skein-announcer', host: nodeName })
      }
    }
    const { report } = this.#responder
    for (const [address, node] of report?.holders ?? [])
      if (node === nodeName) say(address, 'Normal', 'Announced', `node ${node} announces ${address}`)
    for (const [address, { line }] of this.#faults(report)) say(address, 'Warning', 'AnnouncementFailed', line)
  }

  #tellNetworks(host: HostNetwork): void {
    const { access, client, nodeName, log } = this.#options
    const node = access.nodes().find(({ metadata }) => metadata?.name === nodeName)
    const networks = localNetworks(host).join()
    if (
      !node ||
      node.metadata?.annotations?.[networksAnnotation] === networks ||
      performance.now() < this.#nextReportMs
    )
      return
    this.#nextReportMs = performance.now() + reportRetryMs
    client
      .resource(nodes)
      .patch(nodeName, { metadata: { annotations: { [networksAnnotation]: networks } } }, { type: 'merge' })
      .then(() => {
        this.#nextReportMs = 0
      })
      .catch((error) => log.debug("failed to report this node's networks to the leader", { error: String(error) }))
  }
}
