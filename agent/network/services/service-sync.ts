import { isProxied } from '../../../api/schema/service/port-claims.ts'
import type { Warning } from '../../framework/warning.ts'
import { slicesForDns } from '../address/endpoint-selection.ts'
import type { NodeFacts } from '../address/frontend.ts'
import type { ClusterView } from '../cluster-state/cluster-view.ts'
import type { SiteEndpoints } from '../cluster-state/site-endpoints.ts'
import type { ClusterDns } from '../dns/cluster-dns.ts'
import { maxSrvRecords } from '../dns/view.ts'
import { type AgentPorts, guardPort, kubeletPort } from '../ownership/agent-ports.ts'
import type { HostSettings } from '../ownership/host-facts.ts'
import { NodeOwnership, type NodeOwnershipOptions } from '../ownership/node-ownership.ts'
import { permitKey } from '../ownership/node-permits.ts'
import { vxlanPort } from './guard.ts'
import { type HealthChecks, healthCheckOf, proxyPort } from './health-checks.ts'
import { hostPortFrontends } from './host-ports.ts'
import { ProgrammingTimes } from './metrics.ts'
import { RuleBudget } from './rule-budget.ts'
import { serviceFrontends } from './service-frontends.ts'
import type { ServiceRules } from './service-rules.ts'
import { SkippedEndpoints } from './skipped-endpoints.ts'
import { serviceNotServed, serviceWithoutSrv } from './warnings.ts'

export interface ServiceSyncOptions {
  facts: NodeFacts
  names: Pick<ClusterDns, 'set' | 'withoutSrv'>
  endpoints: SiteEndpoints
  healthChecks: HealthChecks
  node: Pick<NodeOwnershipOptions, 'client' | 'nodeAddress' | 'clock' | 'log'> & {
    ports: AgentPorts
    host?: HostSettings
  }
}

const noCheck: [undefined, number] = [undefined, 0]

/** Carries what changed in the cluster into names and rules: all of one turn of the loop in one transaction. */
export class ServiceSync {
  readonly ownership: NodeOwnership
  readonly #skipped = new SkippedEndpoints()
  readonly #options: ServiceSyncOptions
  readonly #services = new Set<string>()
  readonly #pods = new Set<string>()
  readonly #times = new ProgrammingTimes()
  readonly #budget = new RuleBudget()
  #target: { view: ClusterView; rules: ServiceRules } | undefined
  #isDue = false
  #zone: string | undefined
  readonly #families: NodeFacts[]
  readonly #followers: ((key: string) => void)[] = []

  constructor(options: ServiceSyncOptions) {
    this.#options = options
    this.#families = [options.facts]
    options.healthChecks.setFamilies([options.facts.family])
    const { nodeName, clusterCidrs, serviceCidr } = options.facts
    const { client, nodeAddress, ports, host, clock, log } = options.node
    this.ownership = new NodeOwnership({
      client,
      nodeName,
      nodeAddress,
      clock,
      log,
      ...host,
      ranges: [...clusterCidrs, serviceCidr],
      ownPorts: [kubeletPort, proxyPort, vxlanPort, guardPort, ...Object.values(ports).filter(Boolean)],
      changed: () => this.apply(),
    })
  }

  get warnings(): Warning[] {
    return [
      ...[...this.#budget.skipped].map(([key, why]) => serviceNotServed(key, why)),
      ...[...this.#options.names.withoutSrv].map((key) => serviceWithoutSrv(key, maxSrvRecords)),
      ...this.ownership.warnings,
    ]
  }

  serviceChanged(key: string): void {
    this.#services.add(key)
    this.apply()
  }

  podChanged(key: string): void {
    this.#pods.add(key)
    this.apply()
  }

  /** From here on, with the names at once: earlier, the rules of an earlier run would be replaced by half of what there is. */
  start(view: ClusterView, rules: ServiceRules): void {
    this.#target = { view, rules }
    this.ownership.start(view)
    this.#take()
  }

  /** Serves a second family from the next `flush` on. Idempotent. */
  addFamily(facts: NodeFacts, rules: ServiceRules): void {
    if (this.#families.some(({ family }) => family === facts.family)) return
    this.#families.push(facts)
    rules.addFamily(facts)
    this.ownership.addFamily([...facts.clusterCidrs, facts.serviceCidr], facts.nodeAddress!)
    this.#options.healthChecks.setFamilies(this.#families.map(({ family }) => family))
    for (const key of this.#target?.view.serviceKeys() ?? []) this.#services.add(key)
    for (const key of this.ownership.podKeys) this.#pods.add(key)
    this.#take()
  }

  /** This node's zone, by which hints of all services are read. */
  setZone(zone: string | undefined): void {
    if (zone === this.#zone) return
    this.#zone = zone
    for (const key of this.#target?.view.serviceKeys() ?? []) this.serviceChanged(key)
  }

  /** Calls for each service that there is, and for each change of one. */
  follow(changed: (key: string) => void): void {
    this.#followers.push(changed)
    for (const key of this.#target?.view.serviceKeys() ?? []) changed(key)
  }

  stop(): void {
    this.#target = undefined
    this.ownership.stop()
  }

  /** Soon. */
  apply(): void {
    if (this.#isDue || this.#target === undefined) return
    this.#isDue = true
    setImmediate(() => void this.flush())
  }

  /** Resolves once all that was told before is in force. */
  async flush(): Promise<void> {
    this.#isDue = false
    this.#take()
    const skipped = this.#skipped.takeNew()
    await this.#times.until(this.#target?.rules.apply())
    if (skipped.length === 0) return
    await this.#target?.rules.nftables
      .forgetUnansweredFlows(skipped)
      .catch((error) => this.#options.node.log.debug('unanswered flows were not removed', { error: String(error) }))
  }

  #take(): void {
    if (this.#target === undefined) return
    const { view, rules } = this.#target
    const { ownPods, surroundings } = this.#options.endpoints
    const { ownership } = this
    const facts = this.#families.map((one) => ({ ...one, zone: this.#zone, surroundings }))
    ownership.settle(this.#services, this.#pods)
    for (const key of this.#services) this.#takeService(key, facts)
    this.#services.clear()
    for (const key of this.#budget.fitting()) this.#takeService(key, facts)
    for (const key of this.#pods) {
      const [pod, refused] = [view.pod(key), ownership.permitOfPod(key)?.refused]
      const wanted = pod && refused ? facts.flatMap((one) => hostPortFrontends(ownPods.current(pod), one)) : []
      const granted = wanted.filter(({ address, protocol, port }) => !refused!.has(permitKey(address, protocol, port)))
      rules.set(`pod ${key}`, granted)
    }
    this.#pods.clear()
  }

  #takeService(key: string, facts: NodeFacts[]): void {
    const { view, rules } = this.#target!
    const { names, endpoints, healthChecks, node } = this.#options
    const service = view.service(key)
    const slices = endpoints.slices(key)
    const permit = this.ownership.permitOfService(key)
    this.#times.saw(key, slices)
    names.set(key, service, service ? slicesForDns(service, slices, endpoints.surroundings) : [])
    const wanted = service && isProxied(service) && !permit?.isOversized ? service : undefined
    const wasSkipped = this.#budget.skipped.has(key)
    const served = this.#budget.admit(key, wanted, slices, permit?.moreAddresses.length) ? wanted : undefined
    const why = this.#budget.skipped.get(key)
    if (why && !wasSkipped) node.log.warn('a Service is too large and is not served', { service: key, why })
    const frontends = served ? facts.flatMap((one) => serviceFrontends(served, slices, one, permit)) : []
    rules.set(`service ${key}`, frontends)
    this.#skipped.set(key, slices, frontends, endpoints.surroundings.avoided)
    const isChecked = served && !permit?.refused.has(permitKey(undefined, 'TCP', served.spec?.healthCheckNodePort ?? 0))
    healthChecks.set(key, ...(isChecked ? healthCheckOf(served, slices, facts[0]!) : noCheck))
    for (const changed of this.#followers) changed(key)
  }
}
