import type { Client } from '../../../api/client/client.ts'
import { EventRecorder } from '../../../api/client/event/event-recorder.ts'
import { createInformer } from '../../../api/client/reflector.ts'
import { nodes, servicecidrs } from '../../../api/schema/generated/resources.ts'
import type { Node, Pod, Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { release } from '../../framework/release.ts'
import type { Warning } from '../../framework/warning.ts'
import type { ClusterView } from '../cluster-state/cluster-view.ts'
import { watchSystemConfigMap } from '../cluster-state/system-config-map.ts'
import { type ApiAddress, apiAddressesOf, apiAddressName } from './api-address.ts'
import { hasPortClaims } from './claims.ts'
import { HostFacts, type HostFactsOptions } from './host-facts.ts'
import { proxyStateOf } from './ingress-state.ts'
import { hostNetworkPorts, hostPortClaims, type Permit, podPermit, servicePermit } from './node-permits.ts'
import { type Listener, type NodeReport, ownershipFieldsOf, reportAnnotation, reportOf } from './node-report.ts'
import { PortOwners } from './port-owners.ts'
import { keepsSshPort, sshPort } from './ssh-port.ts'
import { manyPortsRefused, nodeIpMissing, portRefused } from './warnings.ts'

export interface NodeOwnershipOptions extends HostFactsOptions {
  client: Client
  nodeName: string
  /** Called when `settle` has work. */
  changed(): void
  clock: Clock
  log: Logger
}

export type RefusedClaims = Record<'Service' | 'Pod', number>

/** How often the host's sockets and addresses are read, while something claims a port and while nothing does. */
const [watchfulMs, idleMs] = [2000, 30_000]
/** Of listeners and of hostPorts in the Node's annotation. This node's own rules go by all of them. */
const maxReported = 512
const firstEphemeralPort = 32_768

/** Applies `PortOwners` on this node: what each Service and pod may have here. Tells the cluster what the host uses itself. */
export class NodeOwnership {
  readonly #options: NodeOwnershipOptions
  readonly #host: HostFacts
  readonly #events: EventRecorder
  readonly #ranges
  readonly #apiInformer
  readonly #services = new Map<string, { object: Service; permit?: Permit }>()
  readonly #pods = new Map<string, { object: Pod; permit?: Permit }>()
  #apiAddresses: ApiAddress[] = []
  #publishedListeners: Listener[] = []
  #view: ClusterView | undefined
  #owners: PortOwners | undefined
  #report: NodeReport | undefined
  #nodeFaces: unknown
  #isStale = true
  #isTelling = false
  #keepsSshPort = true
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(options: NodeOwnershipOptions) {
    this.#options = options
    const { client, clock, log } = options
    this.#host = new HostFacts(options)
    this.#events = new EventRecorder(client, clock, log)
    const changed = () => this.changed()
    this.#ranges = createInformer(client, servicecidrs, { log })
    this.#ranges.addHandler({ added: changed, updated: changed, deleted: changed })
    this.#apiInformer = watchSystemConfigMap(options, apiAddressName, (configMap) => {
      this.#apiAddresses = apiAddressesOf(configMap?.data)
      changed()
    })
  }

  async synced(): Promise<void> {
    await Promise.all([this.#ranges.synced(), this.#apiInformer.synced()])
  }

  start(view: ClusterView): void {
    this.#view = view
    this.#keepsSshPort = keepsSshPort(this.#node)
    if (this.#node) this.#host.remember(reportOf(this.#node), this.#options.clock.monotonicMs())
  }

  stop(): void {
    this.#view = undefined
    clearTimeout(this.#timer)
    this.#ranges.stop()
    this.#apiInformer.stop()
    void this.#events.stop()
  }

  addFamily(ranges: string[], nodeAddress: string): void {
    this.#host.addFamily(ranges, nodeAddress)
    this.changed()
  }

  /** The local pods that use ports of the host. */
  get podKeys(): string[] {
    return [...this.#pods.keys()]
  }

  /** As of the last `settle`. */
  get owners(): PortOwners | undefined {
    return this.#owners
  }

  get warnings(): Warning[] {
    const refusals = (kind: 'Service' | 'pod', all: ReadonlyMap<string, { permit?: Permit }>) =>
      [...all].flatMap(([key, { permit }]) => (permit?.refusal ? portRefused(kind, key, permit.refusal) : []))
    const all = [...refusals('Service', this.#services), ...refusals('pod', this.#pods)].sort((a, b) =>
      a.line < b.line ? -1 : 1,
    )
    if (all.length > 5) all.push(manyPortsRefused(all.length))
    return [...this.#host.missingAddresses.map((address) => nodeIpMissing(address, this.#options.nodeName)), ...all]
  }

  /** How many objects of each kind do not get a port or address that they ask for. */
  get refusedClaims(): RefusedClaims {
    const count = (all: ReadonlyMap<string, { permit?: Permit }>) =>
      [...all.values()].filter(({ permit }) => permit?.refusal).length
    return { Service: count(this.#services), Pod: count(this.#pods) }
  }

  setPublishedListeners(listeners: Listener[]): void {
    if (Bun.deepEquals(listeners, this.#publishedListeners)) return
    this.#publishedListeners = listeners
    this.changed()
  }

  /** For grants, and whatever else is rare. */
  changed(): void {
    this.#isStale = true
    this.#options.changed()
  }

  nodesChanged(): void {
    if (this.#view && !Bun.deepEquals(this.#view.nodes().map(ownershipFieldsOf), this.#nodeFaces)) this.changed()
  }

  /**
   * Takes in the Services and pods that changed, and adds to both sets the keys of those that gain or lose a port by it.
   * A port is never given out before the host's sockets were read.
   */
  settle(serviceKeys: Set<string>, podKeys: Set<string>): void {
    const view = this.#view
    if (view === undefined) return
    for (const key of serviceKeys) this.#note(this.#services, key, view.service(key), hasPortClaims)
    for (const key of podKeys)
      this.#note(this.#pods, key, view.pod(key), (pod) => hostPortClaims(pod).length + hostNetworkPorts(pod).length > 0)
    if (!this.#isStale) return
    this.#isStale = false
    const { nodeName: name } = this.#options
    this.#nodeFaces = view.nodes().map(ownershipFieldsOf)
    this.#report = this.#look()
    const owners = new PortOwners({
      services: [...this.#services.values()].map(({ object }) => object),
      nodes: view.nodes(),
      namespace: (namespace) => view.namespace(namespace),
      serviceRanges: this.#ranges.list().flatMap(({ spec }) => spec?.cidrs ?? []),
      apiAddresses: this.#apiAddresses,
      own: { name, report: this.#report },
    })
    this.#owners = owners
    this.#keepsSshPort ||= !owners.isTakenOn(name, sshPort)
    this.#report.keepsSshPort = this.#keepsSshPort
    for (const [key, known] of this.#services) {
      const permit = servicePermit(owners, known.object, name)
      if (!Bun.deepEquals(permit, known.permit)) serviceKeys.add(key)
      known.permit = permit
    }
    for (const [key, known] of this.#pods) {
      const permit = podPermit(owners, known.object, name)
      if (!Bun.deepEquals(permit, known.permit)) podKeys.add(key)
      if (permit.refusal && permit.refusal !== known.permit?.refusal) this.#warn(known.object, permit.refusal)
      known.permit = permit
    }
    this.#tell()
    this.#lookLater()
  }

  permitOfService(key: string): Permit | undefined {
    return this.#services.get(key)?.permit
  }

  permitOfPod(key: string): Permit | undefined {
    return this.#pods.get(key)?.permit
  }

  get #node(): Node | undefined {
    return this.#view?.nodes().find(({ metadata }) => metadata?.name === this.#options.nodeName)
  }

  #note<T>(
    all: Map<string, { object: T; permit?: Permit }>,
    key: string,
    object: T | undefined,
    claims: (one: T) => boolean,
  ): void {
    const known = all.get(key)
    const now = object && claims(object) ? object : undefined
    if (now === known?.object) return
    this.#isStale = true
    if (now) all.set(key, { ...known, object: now })
    else all.delete(key)
  }

  #look(): NodeReport {
    const hostPorts = [...this.#pods.values()].flatMap(({ object }) => hostPortClaims(object))
    const ofPods = [...this.#pods.values()].flatMap(({ object }) => hostNetworkPorts(object))
    const declared = [...ofPods, ...this.#publishedListeners]
    const proxyPorts = proxyStateOf(this.#node ?? {}).ports
    try {
      const report = this.#host.look({ hostPorts, declared, proxyPorts }, this.#options.clock.monotonicMs())
      return { ...report, keepsSshPort: this.#keepsSshPort }
    } catch (error) {
      // Out of file descriptors, for instance. The next look is seconds away.
      this.#options.log.warn("the host's sockets and addresses cannot be read", { error: String(error) })
      return { ...(this.#report ?? reportOf(this.#node ?? {})), hostPorts }
    }
  }

  #lookLater(): void {
    clearTimeout(this.#timer)
    const look = () => {
      if (Bun.deepEquals(this.#relevant(this.#look()), this.#relevant(this.#report!))) this.#tell()
      else this.changed()
      this.#lookLater()
    }
    this.#timer = setTimeout(look, msUntilNextTick(this.#owners?.hasClaims ? watchfulMs : idleMs))
  }

  /** Programs that come and go at ports that nobody claims cause neither work nor writes. */
  #relevant({ listeners, hostPorts, ...rest }: NodeReport): NodeReport {
    return {
      ...rest,
      hostPorts,
      listeners: listeners.filter(({ protocol, port }) => this.#owners?.isClaimed(protocol, port)),
    }
  }

  #tell(): void {
    const { client, nodeName, log } = this.#options
    const [node, report] = [this.#node, this.#report!]
    if (node === undefined || this.#isTelling) return
    const claimed = this.#relevant(report).listeners
    // With these, the controller can refuse a new Service at once, before it shows an address.
    const others = report.listeners.filter((one) => one.port < firstEphemeralPort && !claimed.includes(one))
    const listeners = [...claimed, ...others].slice(0, maxReported)
    const told = {
      ...report,
      listeners,
      hostPorts: report.hostPorts.slice(0, maxReported),
      publishesCapabilities: true,
      version: release.version,
    }
    const essence = (one: NodeReport) => {
      const { listeners, ...rest } = this.#relevant(one)
      return { ...rest, listeners: new Set(listeners.map((listener) => JSON.stringify(listener))) }
    }
    if (Bun.deepEquals(essence(told), essence(reportOf(node)))) return
    this.#isTelling = true
    client
      .resource(nodes)
      .patch(nodeName, { metadata: { annotations: { [reportAnnotation]: JSON.stringify(told) } } }, { type: 'merge' })
      .catch((error) => log.debug("the host's ports are not reported yet", { error: String(error) }))
      .finally(() => {
        this.#isTelling = false
      })
  }

  #warn(pod: Pod, message: string): void {
    const object = { apiVersion: 'v1', kind: 'Pod', ...pod }
    const from = { component: 'skein-network', host: this.#options.nodeName }
    this.#events.record({ object, type: 'Warning', reason: 'PortInUse', message, ...from })
  }
}
