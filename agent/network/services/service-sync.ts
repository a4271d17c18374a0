import { isAddressed } from '../announce/plan.ts'
import type { ClusterView } from '../cluster-view.ts'
import type { ServiceNameView } from '../dns/view.ts'
import type { OwnPods } from '../own-pods.ts'
import { ProgrammingTimes } from './figures.ts'
import type { NodeFacts } from './frontend.ts'
import { type HealthChecks, healthCheckOf } from './health-checks.ts'
import { hostPortFrontends } from './host-ports.ts'
import { serviceFrontends } from './service-frontends.ts'
import type { ServiceRules } from './service-rules.ts'

export interface ServiceSyncOptions {
  facts: NodeFacts
  names: ServiceNameView
  ownPods: OwnPods
  healthChecks: HealthChecks
}

const noCheck: [undefined, number] = [undefined, 0]

/** Carries what changed in the cluster into names and rules: all of one turn of the loop in one transaction. */
export class ServiceSync {
  readonly #options: ServiceSyncOptions
  readonly #services = new Set<string>()
  readonly #pods = new Set<string>()
  readonly #times = new ProgrammingTimes()
  #target: { view: ClusterView; rules: ServiceRules } | undefined
  #isDue = false
  #zone: string | undefined
  #silentNodes: ReadonlySet<string> = new Set()
  readonly #followers: ((key: string) => void)[] = []

  constructor(options: ServiceSyncOptions) {
    this.#options = options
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
    this.#take()
  }

  /** This node's zone, by which hints of all services are read. */
  setZone(zone: string | undefined): void {
    if (zone === this.#zone) return
    this.#zone = zone
    for (const key of this.#target?.view.serviceKeys() ?? []) this.serviceChanged(key)
  }

  setSilentNodes(names: ReadonlySet<string>): void {
    if (this.#target === undefined || Bun.deepEquals(names, this.#silentNodes)) return
    this.#silentNodes = new Set(names)
    const { view } = this.#target
    for (const key of view.serviceKeys()) if (isAddressed(view.service(key)!)) this.serviceChanged(key)
  }

  /** Calls for each service that there is, and for each change of one. */
  follow(changed: (key: string) => void): void {
    this.#followers.push(changed)
    for (const key of this.#target?.view.serviceKeys() ?? []) changed(key)
  }

  stop(): void {
    this.#target = undefined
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
    await this.#times.until(this.#target?.rules.apply())
  }

  #take(): void {
    if (this.#target === undefined) return
    const { view, rules } = this.#target
    const { names, ownPods, healthChecks } = this.#options
    const facts = { ...this.#options.facts, zone: this.#zone, silentNodes: this.#silentNodes }
    for (const key of this.#services) {
      const service = view.service(key)
      const slices = service === undefined ? [] : ownPods.currentSlices(service, view.slices(key))
      this.#times.saw(key, slices)
      names.set(key, service, slices)
      rules.set(`service ${key}`, service === undefined ? [] : serviceFrontends(service, slices, facts))
      healthChecks.set(key, ...(service === undefined ? noCheck : healthCheckOf(service, slices, facts)))
      for (const changed of this.#followers) changed(key)
    }
    this.#services.clear()
    for (const key of this.#pods) {
      const pod = view.pod(key)
      rules.set(`pod ${key}`, pod === undefined ? [] : hostPortFrontends(ownPods.current(pod), facts))
    }
    this.#pods.clear()
  }
}
