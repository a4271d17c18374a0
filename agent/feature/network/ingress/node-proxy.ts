import { availableParallelism, networkInterfaces } from 'node:os'
import type { Client } from '../../../../api/client/client.ts'
import {
  configmaps,
  ingresses,
  namespaces,
  networkpolicies,
  nodes,
  pods,
  secrets,
  services,
} from '../../../../api/schema/generated/resources.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import { msUntilNextTick } from '../../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { ClusterRanges } from '../../../network/address/cluster-ranges.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { type ProxyState, proxyStateOf, runsProxy, stateAnnotation } from '../../../network/ownership/ingress-state.ts'
import { AgentSockets } from './agent-sockets.ts'
import { EndpointUpdates } from './endpoint-updates.ts'
import { machineResources } from './haproxy/capacity.ts'
import { type Configuration, configure, type Machine, withClosed } from './haproxy/configuration.ts'
import { Haproxy, NotLoaded } from './haproxy/haproxy.ts'
import { programDirectory, proxyDirectory } from './haproxy/paths.ts'
import type { Observation } from './haproxy/responsiveness.ts'
import { storedStandIn } from './haproxy/resume.ts'
import { readCertificates } from './model/certificates.ts'
import { backendtlspolicies, gatewayGroup, referencegrants, routeKinds } from './model/gateway-kinds.ts'
import { digestOf } from './model/model.ts'
import { middlewareKinds, tlsOptionKinds } from './model/traefik-kinds.ts'
import type { Plan } from './plan/plan.ts'
import { SitePlans } from './plan/site-plans.ts'
import { planWarnings } from './plan-warnings.ts'
import { claimedPorts, hasIpv6, isFree, ownPods } from './ports.ts'
import { changesPlan } from './relevance.ts'
import type { Overview } from './shared/overview.ts'
import { overviewOf } from './status/overview.ts'
import { publishedRoutes } from './status/published-routes.ts'
import { Reporter } from './status/reporter.ts'
import { Unloadable } from './unloadable.ts'
import { ingressFailed, ingressPortTaken, proxyHung, routeRefused } from './warnings.ts'
import { ExternalNames, type LookUp } from './watch/external-names.ts'
import { pacing } from './watch/pacing.ts'
import { type Changed, tlsSecrets, type WatchedObjects } from './watch/watched-objects.ts'

export interface IngressOptions {
  client: Client
  network: Pick<
    NetworkAccess,
    'slices' | 'surroundings' | 'followServices' | 'admit' | 'setProxyServing' | 'publications'
  >
  nodeName: string
  serviceCidr: string
  clusterCidr?: string
  ranges?: ClusterRanges
  clusterDomain?: string
  /** By default the host's resolver. */
  lookUp?: LookUp
  /** Where the node itself listens. */
  reservedPorts: readonly number[]
  /** Paths in the node's data directory. */
  directory: { run: string; network: string }
  payload?: { path(name: string): string }
  /** Creates an untrusted fallback certificate with its key, as PEM. */
  makeStandIn(): Promise<string>
  clock: Clock
  log: Logger
}

const maxThreads = 8
/** A port must be free in this many consecutive checks, a second apart, since its program may only be restarting. */
const freeLooks = 10
/** Certificates expire, and events are forgotten, without a change of any object. */
const replanMs = 10 * 60_000
const pollMs = 1000
/** For how long health shows a hang. */
const hangShownMs = 3_600_000

/** Keeps this node's HAProxy in line with the cluster's Ingresses and Gateways. */
export class NodeProxy {
  readonly #options: IngressOptions
  readonly #objects: WatchedObjects
  readonly #haproxy: Haproxy
  readonly #reconciler: Reconciler
  /** Writes to the API. It is separate so that routes are served without quorum. */
  readonly #publisher: Reconciler
  readonly #endpoints: EndpointUpdates
  readonly #unloadable: Unloadable
  /** Ports that other programs use, with the number of consecutive checks that found each one free. */
  readonly #busy = new Map<number, number>()
  #machine: Machine | undefined
  #plans: SitePlans | undefined
  #used: Plan['used'] = new Set()
  #plannedMs = 0
  #state: ProxyState = { ports: [], taken: [] }
  #failure: string | undefined
  #hungMs = Number.NEGATIVE_INFINITY
  #reporter: Reporter | undefined
  readonly sockets: AgentSockets
  readonly #names: ExternalNames
  /** Runs until the first plan is served, and then only while the plan has ports. */
  readonly #poller = new Reconciler({
    reconcile: async () => (this.#isPolling ? this.#look().then(() => msUntilNextTick(pollMs)) : undefined),
    failed: ({ message }) => this.#options.log.warn('the proxy was not checked', { error: message }),
    retry: pollMs,
  })
  #isPolling = true

  constructor(options: IngressOptions, objects: WatchedObjects) {
    this.#options = options
    this.#objects = objects
    const { directory, payload, nodeName, log } = options
    this.#haproxy = new Haproxy({
      directory: proxyDirectory(directory.run),
      program: programDirectory(directory.network),
      payload,
      observed: (observation) => this.#observed(observation),
      log,
    })
    this.sockets = new AgentSockets(directory, log)
    this.#names = new ExternalNames(() => this.#replan(), options.lookUp)
    this.#unloadable = new Unloadable(this.#haproxy)
    this.#endpoints = new EndpointUpdates(this.#haproxy, () => this.#replan(), log)
    this.#reconciler = new Reconciler({
      ...pacing,
      reconcile: () => this.#planAndServe(),
      failed: ({ message }) => {
        if (this.#failure === undefined) log.error('failed to apply routes', { error: message })
        this.#failure = message
        this.#publisher.wake()
      },
    })
    this.#publisher = new Reconciler({
      ...pacing,
      reconcile: () => this.#tell(),
      failed: ({ message }) => log.debug("failed to report the proxy's state to other nodes", { error: message }),
    })
    for (const ref of [services, namespaces, nodes, configmaps, networkpolicies]) objects.follow(ref)
    objects.follow(secrets, { fieldSelector: 'type!=helm.sh/release.v1' })
    objects.follow(tlsSecrets, { fieldSelector: 'type=kubernetes.io/tls' })
    objects.follow(pods, { fieldSelector: 'spec.hostNetwork=true' })
    objects.follow(ownPods, { fieldSelector: `spec.nodeName=${nodeName}` })
    objects.followCustom(...routeKinds, referencegrants, backendtlspolicies, ...middlewareKinds, ...tlsOptionKinds)
    options.network.followServices((key) => this.#endpoints.serviceChanged(key))
    this.#replan()
    this.#poller.wake()
  }

  readonly objectChanged: Changed = (ref, object, before) => {
    if (changesPlan(this.#used, ref, object, before)) this.#replan()
    else if (ref === ingresses || ref.group === gatewayGroup) this.#reporter?.report(this.#plans)
  }

  get reloads(): number {
    return this.#haproxy.reloads
  }

  get warnings(): Warning[] {
    return [
      ...this.#state.taken.map(({ port, by }) => ingressPortTaken(port, by)),
      ...this.#unloadable.backendsOf(this.#endpoints.configuration).map(routeRefused),
      ...planWarnings(this.#plans?.own),
      ...(this.#failure ? [ingressFailed(this.#failure)] : []),
      ...(performance.now() - this.#hungMs < hangShownMs ? [proxyHung()] : []),
    ]
  }

  overview(): Overview[] {
    const failure = this.#failure ? { nodeName: this.#options.nodeName, message: this.#failure } : undefined
    return [...(this.#plans ?? [])].flatMap((one) => overviewOf(one, this.#objects, failure))
  }

  lead(client: Client | undefined): void {
    if (this.#reconciler.isStopped) return
    // Not awaited: its remaining writes are refused, because its term is over.
    void this.#reporter?.stop()
    this.#reporter = client && new Reporter({ ...this.#options, client }, this.#objects)
    this.#reporter?.report(this.#plans)
  }

  async stop(): Promise<void> {
    // Writes are not awaited: without quorum they take long, and nothing depends on them.
    void this.#publisher.stop()
    void this.#reporter?.stop()
    await Promise.all([this.#reconciler.stop(), this.#endpoints.stop()])
    void this.#poller.stop()
    this.#names.want(new Set())
    await this.sockets.stop()
  }

  #replan(): void {
    this.#reconciler.wake()
  }

  async #planAndServe(): Promise<void> {
    await this.#objects.synced()
    await readCertificates(this.#objects.list(tlsSecrets))
    for (;;) {
      // A CRD may have been installed in the meantime. Its objects would seem to be missing until they are listed.
      await this.#objects.synced()
      if (this.#reconciler.isStopped) return
      const plans = this.#makePlans()
      const plan = plans.own
      try {
        if (!(await this.#serve(plan))) continue
      } catch (error) {
        if (error instanceof NotLoaded && (await this.#learn(error, plan))) continue
        // The plan is still reported, because the other nodes may be able to serve it.
        this.#plans = plans
        if (this.#endpoints.configuration === undefined && this.reloads === 0) await this.#adoptEarlierProxy(plan)
        throw error
      }
      this.#plans = plans
      this.#failure = undefined
      this.#publisher.wake()
      return
    }
  }

  #makePlans(): SitePlans {
    const hostAddresses = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
    const plans = new SitePlans(this.#objects, {
      ...this.#options,
      secondary: this.#options.ranges?.families[1],
      resolved: this.#names.addresses,
      hostAddresses,
      surroundings: this.#options.network.surroundings,
      unloadable: this.#unloadable.ids,
      nowMs: this.#options.clock.nowMs(),
    })
    this.#used = plans.used
    this.#options.network.publications.setRoutes(publishedRoutes(plans.own, this.#objects))
    this.#names.want(plans.own.names)
    this.#endpoints.planned(plans.own)
    this.sockets.metrics.setObjects(plans.own)
    this.#plannedMs = performance.now()
    return plans
  }

  /** Returns false if HAProxy's error names nothing that the next attempt could leave out. */
  async #learn({ ports, culprits }: NotLoaded, plan: Plan): Promise<boolean> {
    const hasNewPort = ports.some((port) => !this.#busy.has(port))
    for (const port of ports) this.#busy.set(port, 0)
    return (await this.#unloadable.learn(culprits, plan)) || hasNewPort
  }

  /** False if the plan has a pattern that HAProxy refuses, and has to be made again. */
  async #serve(plan: Plan): Promise<boolean> {
    const { nodeName } = this.#options
    const wanted = runsProxy(this.#objects.get(nodes, nodeName))
      ? [...plan.ports].sort(([one], [other]) => one - other)
      : []
    const holders = claimedPorts(this.#objects, nodeName)
    for (const port of this.#busy.keys()) if (!holders.has(port)) holders.set(port, 'another program')
    const ports = new Map(wanted.filter(([port]) => !holders.has(port)))
    let configuration: Configuration | undefined
    if (ports.size === 0) await this.#haproxy.close()
    else {
      this.#machine ??= await this.#describeMachine()
      await this.#haproxy.prepare()
      if (await this.#unloadable.findBadPatterns(plan)) return false
      const whole = configure({ ...plan, ports }, this.#machine)
      this.sockets.prepare(plan, this.#plans?.own, whole.hasAccessLog)
      configuration = withClosed(whole, this.#unloadable.backendsOf(whole))
      await this.#haproxy.load(configuration)
    }
    await this.#endpoints.loaded(plan, configuration)
    const taken = wanted.flatMap(([port]) => (holders.has(port) ? { port, by: holders.get(port)! } : []))
    this.#setState({ ports: [...ports.keys()], taken, readsIngressRoutes: true })
    this.#unloadable.keepOnly(plan, configuration)
    this.#isPolling = plan.ports.size > 0
    if (this.#isPolling) this.#poller.wakeAfter(msUntilNextTick(pollMs))
    else this.#busy.clear()
    return true
  }

  /** The previous agent's HAProxy keeps serving its routes until this agent can replace it. */
  async #adoptEarlierProxy(plan: Plan): Promise<void> {
    const node = (await this.#haproxy.isListening()) ? this.#objects.get(nodes, this.#options.nodeName) : undefined
    const earlier = proxyStateOf(node ?? {})
    this.#setState({ ...earlier, ports: earlier.ports.filter((port) => plan.ports.has(port)) })
  }

  /** Opens the ports in the host firewall, so that they are reachable like NodePorts and load balancers. */
  #setState(state: ProxyState): void {
    this.#state = state
    this.#options.network.admit(
      'proxy',
      state.ports.map((port) => ({ protocol: 'tcp', port })),
    )
    if (state.ports.length === 0) this.#options.network.setProxyServing(false)
    else this.#haproxy.confirm()
  }

  #observed(observation: Observation): void {
    if (this.#reconciler.isStopped) return
    const { network, log } = this.#options
    if (observation === 'answers') {
      // The previous agent's process counts only after this agent has tried to replace it.
      if (this.#state.ports.length > 0) network.setProxyServing(true)
      return
    }
    log.warn(`the proxy ${observation === 'hung' ? 'does not respond' : 'exited'}; restarting it`)
    if (observation === 'hung') this.#hungMs = performance.now()
    this.#state = { ...this.#state, ports: [] }
    network.setProxyServing(false)
    this.#replan()
  }

  async #describeMachine(): Promise<Machine> {
    const pem = (await storedStandIn(this.#haproxy.directory)) ?? (await this.#options.makeStandIn())
    return {
      ...machineResources(),
      threads: Math.min(maxThreads, availableParallelism()),
      hasIpv6: hasIpv6(),
      standIn: { id: digestOf(pem), pem, names: [] },
    }
  }

  /** Polls for changes that have no event: freed ports, expiry, and an HAProxy that hangs or has died. */
  async #look(): Promise<void> {
    this.#names.refresh()
    for (const [port, looks] of this.#busy) {
      this.#busy.set(port, isFree(port) ? looks + 1 : 0)
      if (looks < freeLooks) continue
      this.#busy.delete(port)
      this.#replan()
    }
    if (performance.now() - this.#plannedMs > replanMs) this.#replan()
    await this.#haproxy.check()
  }

  async #tell(): Promise<void> {
    const { client, nodeName } = this.#options
    this.#reporter?.report(this.#plans)
    const node = this.#objects.get(nodes, nodeName)
    const text = this.#state.ports.length + this.#state.taken.length > 0 ? JSON.stringify(this.#state) : null
    if (!node || (node.metadata?.annotations?.[stateAnnotation] ?? null) === text) return
    await client
      .resource(nodes)
      .patch(nodeName, { metadata: { annotations: { [stateAnnotation]: text } } }, { type: 'merge' })
  }
}
