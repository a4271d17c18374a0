import { networkInterfaces } from 'node:os'
import type { Client } from '../../../../api/client/client.ts'
import type { EventSink } from '../../../../api/client/event/event-sink.ts'
import { createInformer, keyOf } from '../../../../api/client/reflector.ts'
import { createWorkQueue } from '../../../../api/client/work-queue.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { timestamp } from '../../../../api/object/time.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { ingresses, nodes, pods, services } from '../../../../api/schema/generated/resources.ts'
import type { Node, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import { allowedAddressesAnnotation } from '../../../../api/schema/service/port-grants.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { startThread } from '../../../../mesh/thread/thread.ts'
import { joinHostPort } from '../../../network/address/address.ts'
import type { FamilyRanges } from '../../../network/address/cluster-ranges.ts'
import { EgressFilter } from '../../../network/address/egress-filter.ts'
import type { Frontend } from '../../../network/address/frontend.ts'
import { serviceFamilies } from '../../../network/address/service-families.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { OrderedThread } from '../../../network/ordered-thread.ts'
import { proxyStateOf } from '../../../network/ownership/ingress-state.ts'
import { isIpv4, type Listener } from '../../../network/ownership/node-report.ts'
import { reachableEndpoints } from '../../../network/services/service-frontends.ts'
import { sourceRangesOf } from '../../../network/services/source-ranges.ts'
import type { HostOwners } from '../ingress/index.ts'
import { entrySocket } from '../ingress/index.ts'
import { type AllowList, isPort, namePorts, type Route } from './allow-list.ts'
import {
  encodeStatus,
  entranceAnnotation,
  nodesAnnotation,
  notReached,
  type PublishStatus,
  statusAnnotation,
} from './annotations.ts'
import { withPolicies } from './client-policies.ts'
import {
  type Publication,
  type Published,
  readPublications,
  servicesOf,
  sharedListeners,
  statusOf,
} from './publication.ts'
import type { Endpoint, Target } from './tunnel-client.ts'
import type { TunnelsCommand, TunnelsReport } from './tunnels.worker.ts'

export interface PublisherOptions {
  client: Client
  events: EventSink
  access: NetworkAccess
  view(): ClusterView
  ignoresPolicies?: boolean
  nodeName: string
  nodeAddress: string
  serviceCidr: string
  /** The ranges of a dual-stack cluster's second family. */
  secondary?(): FamilyRanges | undefined
  runDirectory: string
  /** The seed of the cluster's key pair for publishing. */
  seed(): Uint8Array
  /** Set if this node runs a tunnel server. */
  allowance?: AllowList
  /** `host:port` of the cluster's rendezvous servers that are not members. */
  rendezvous(): string[]
  /** Every Ingress, and the Services that are annotated. */
  objects(): Published[]
  hostOwners(): Promise<HostOwners>
  clock: Clock
  log: Logger
}

/** The polling interval for nodes and rendezvous servers, and the delay that batches object changes. */
const [lookMs, gatherMs] = [2000, 50]
const publishedCondition = 'skein.local/Published'

/** The concurrent change triggers another round. */
const isOvertaken = (error: unknown) => isReason(error, 'NotFound') || isReason(error, 'Conflict')
const nameOf = ({ metadata }: Node): string => metadata!.name!
const isReady = ({ status }: Node) => status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True')

/**
 * Offers this node's published routes to every tunnel server, runs one itself if allowed, and writes the objects'
 * status.
 */
export class Publisher {
  readonly #options: PublisherOptions
  readonly #thread: OrderedThread<TunnelsCommand, TunnelsReport>
  readonly #queue
  readonly #hostPods
  #publications: Publication[] = []
  #listeners: Listener[] = []
  #services = new Set<string>()
  #isStopped = false

  constructor(options: PublisherOptions) {
    this.#options = options
    const { log, access } = options
    this.#thread = new OrderedThread(
      () => startThread('agent/feature/network/publish/tunnels.worker.ts'),
      () => this.changed(),
      log,
    )
    this.#hostPods = createInformer(options.client, pods, { log, fieldSelector: 'spec.hostNetwork=true' })
    // Two keys, because writes wait for quorum and the tunnels must not wait for writes.
    const work = (key: string) => (key === 'look' ? this.#look() : this.#write())
    this.#queue = createWorkQueue({ work, log, concurrency: 2, maxDelayMs: 10_000 })
    access.followServices((key) => this.#services.has(key) && this.changed())
  }

  changed(): void {
    this.#queue.addAfter('look', gatherMs)
  }

  /** Returns the redirected ports to the proxy. */
  async stop(): Promise<void> {
    this.#isStopped = true
    void this.#queue.stop()
    this.#hostPods.stop()
    // The wait is limited, because rules that cannot be applied are retried forever.
    await Promise.race([this.#options.access.leadHere('publish', []), Bun.sleep(lookMs)])
    await this.#thread.stop()
  }

  get #node(): Node | undefined {
    return this.#options.access.nodes().find((node) => nameOf(node) === this.#options.nodeName)
  }

  get #proxyPorts(): number[] {
    return namePorts.filter((port) => proxyStateOf(this.#node ?? {}).ports.includes(port))
  }

  /** The display names of the tunnel servers, by their `host:port`. */
  get #entrances(): Map<string, string> {
    const entrances = new Map(
      this.#options
        .rendezvous()
        .toSorted()
        .map((place) => [place, place.replace(/:\d+$/, '')]),
    )
    for (const node of this.#options.access.nodes().toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))) {
      const place = node.metadata?.annotations?.[entranceAnnotation]
      const { ExternalIP = [], InternalIP = [] } = Object.groupBy(node.status?.addresses ?? [], ({ type }) => type)
      // With --host-ip lan, a private address has both types.
      const outer = ExternalIP.find(
        ({ address }) => isIpv4(address) && !InternalIP.some((one) => one.address === address),
      )?.address
      if (place) entrances.set(place, outer ?? `node ${nameOf(node)}`)
    }
    return entrances
  }

  async #look(): Promise<void> {
    const hostOwners = await this.#options.hostOwners()
    await this.#hostPods.synced()
    if (this.#isStopped) return
    const { access, nodeName, nodeAddress: host, allowance, seed, runDirectory, serviceCidr, objects } = this.#options
    this.#publications = readPublications(objects(), access, hostOwners)
    this.#services = new Set(this.#publications.flatMap(servicesOf))
    const hostAddresses = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
    const reach = new EgressFilter(
      access.nodes(),
      this.#hostPods.list(),
      { serviceCidr, secondary: this.#options.secondary?.(), hostAddresses },
      access.namespace,
    )
    const targets = new Map(
      this.#publications.filter((one) => one.nodes.includes(nodeName)).flatMap((one) => this.#targetsOf(one, reach)),
    )
    const entrances = targets.size === 0 ? [] : [...this.#entrances.keys()]
    const proxyEntries = new Map(this.#proxyPorts.map((port) => [port, entrySocket(runDirectory, port)]))
    const order = { seed: seed(), targets, entrances, proxyEntries, own: allowance && { host, allowance } }
    this.#thread.order(entrances.length > 0 || allowance ? order : undefined)
    const own = this.#thread.report?.own
    const frontendOf = ([port, to]: [number, number]): Frontend => ({
      protocol: 'tcp',
      port,
      endpoints: [{ address: host, port: to, isLocal: false }],
      scope: 'cluster',
    })
    void access.leadHere('publish', own?.led.map(frontendOf) ?? [])
    this.#listeners = sharedListeners(this.#publications, own?.publishedPorts ?? [], this.#listeners)
    access.setPublishedListeners(this.#listeners)
    access.admit('entrance', own ? [{ destination: host, protocol: 'tcp', port: own.port }] : [])
    this.#queue.add('write')
    if (this.#publications.length > 0 || allowance) this.#queue.addAfter('look', lookMs)
  }

  /** Adds a fault for an endpoint that may not be dialled. */
  #targetsOf({ kind, object, routes, faults }: Publication, reach: EgressFilter): [Route, Target][] {
    const { access, nodeName, ignoresPolicies } = this.#options
    const view = this.#options.view()
    const allowedFrom = kind === 'Service' ? sourceRangesOf(object) : undefined
    const facts = {
      family: serviceFamilies(object as Service)[0]!,
      nodeName,
      surroundings: access.surroundings(),
    } as const
    return routes.map(({ route, to }) => {
      const { local = [], cluster = [] } = to
        ? reachableEndpoints(object as Service, access.slices(keyOf(object)), to, facts)
        : {}
      const { allowed = [], barred } = Object.groupBy(local.length > 0 ? local : cluster, ({ address }) =>
        reach.allows(object.metadata!.namespace!, address) ? 'allowed' : 'barred',
      )
      if (barred)
        faults.push(
          `the endpoint ${barred[0]!.address} is left out: published ports lead to pods and other machines, and to a node only if an administrator adds its address to the annotation ${allowedAddressesAnnotation} of the namespace`,
        )
      const endpoints: Endpoint[] = ignoresPolicies
        ? allowed
        : allowed.map((one) => withPolicies(view, object as Service, one))
      if (endpoints.some(({ admits }) => admits?.length === 0))
        faults.push(
          `the NetworkPolicies of its pods admit no client of port ${route}: allow the clients with an ipBlock`,
        )
      return [route, { endpoints, allowedFrom }]
    })
  }

  async #write(): Promise<void> {
    const { client, access, nodeName, nodeAddress, allowance } = this.#options
    const own = this.#thread.report?.own
    const place = own && joinHostPort(nodeAddress, own.port)
    if (this.#node && (own || !allowance) && this.#node.metadata?.annotations?.[entranceAnnotation] !== place)
      await client.resource(nodes).patch(nodeName, annotated(entranceAnnotation, place), { type: 'merge' })
    const ready = access.nodes().filter(isReady).map(nameOf).sort()
    const results = await Promise.allSettled(
      this.#publications.map(async (publication) => {
        // Only one node writes each object's status.
        const serving = publication.nodes.find((name) => ready.includes(name))
        if ((serving ?? ready[0]) === nodeName)
          await this.#tell(publication, this.#statusOf(publication, serving !== undefined))
      }),
    )
    for (const result of results) if (result.status === 'rejected' && !isOvertaken(result.reason)) throw result.reason
  }

  /** Undefined while the status is not known. */
  #statusOf({ routes, faults }: Publication, isServed: boolean): PublishStatus | undefined {
    if (faults.length > 0 || routes.length === 0) return notReached(faults[0] ?? '')
    if (!isServed)
      return notReached(
        `no ready node serves it: wait for a pod of it to be ready, or name nodes in ${nodesAnnotation}`,
      )
    if (this.#proxyPorts.length === 0 && routes.some(({ route }) => !isPort(route)))
      return notReached(
        `Skein's proxy has neither port 80 nor 443 on ${this.#options.nodeName}: a name needs an Ingress or a Gateway that it serves`,
      )
    const answers = new Map(
      [...this.#entrances].map(([place, name]) => [name, this.#thread.report?.answers.get(place)]),
    )
    return statusOf(
      routes.map(({ route }) => route),
      answers,
    )
  }

  async #tell({ kind, object }: Publication, status: PublishStatus | undefined): Promise<void> {
    if (status === undefined) return
    const message = encodeStatus(status)
    const { client, events, clock, nodeName } = this.#options
    const { name = '', namespace, annotations = {} } = object.metadata!
    if ((message || undefined) === annotations[statusAnnotation]) return
    // The status applies to this version of the object, and must not be written to a later one.
    let { resourceVersion } = object.metadata!
    const { isReached } = status
    const reason = isReached ? 'Published' : 'NotPublished'
    if (kind === 'Service') {
      const state = {
        status: isReached ? 'True' : 'False',
        reason,
        message,
        lastTransitionTime: timestamp(clock.nowMs()),
      }
      const conditions = [{ type: publishedCondition, ...(message === '' ? { $patch: 'delete' } : state) }]
      const patch = { metadata: { resourceVersion }, status: { conditions } }
      const patched = await client.resource(services, namespace).patch(name, patch, { type: 'strategic' }, 'status')
      resourceVersion = patched.metadata?.resourceVersion
    }
    const all = kind === 'Service' ? client.resource(services, namespace) : client.resource(ingresses, namespace)
    await all.patch(name, annotated(statusAnnotation, message, resourceVersion), { type: 'merge' })
    if (message !== '')
      events.record({
        object,
        type: isReached ? 'Normal' : 'Warning',
        reason,
        message,
        component: 'skein-publish',
        host: nodeName,
      })
  }
}

const annotated = (name: string, value: string | undefined, resourceVersion?: string) => ({
  metadata: { ...(resourceVersion && { resourceVersion }), annotations: { [name]: value || null } },
})
