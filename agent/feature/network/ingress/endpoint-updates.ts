import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { type Configuration, withEndpoints } from './haproxy/configuration.ts'
import type { Haproxy } from './haproxy/haproxy.ts'
import type { Plan } from './plan/plan.ts'
import { pacing } from './watch/pacing.ts'

/**
 * Sends endpoint changes to the running HAProxy, independently of plans and reloads. While a new configuration loads or
 * fails to load, the old process keeps getting them, and the new one gets them again as soon as it serves.
 */
export class EndpointUpdates {
  readonly #haproxy: Haproxy
  readonly #replan: () => void
  readonly #reconciler: Reconciler
  #served: { plan: Plan; configuration?: Configuration } | undefined
  #newestPlan: Plan | undefined
  /** Keys of Services that changed since the last round, and since the newest plan read their endpoints. */
  readonly #changed = new Set<string>()
  readonly #changedSincePlan = new Set<string>()

  constructor(haproxy: Haproxy, replan: () => void, log: Logger) {
    this.#haproxy = haproxy
    this.#replan = replan
    this.#reconciler = new Reconciler({
      ...pacing,
      reconcile: () => this.#send(),
      failed: ({ message }) => log.warn('endpoint changes were not sent to the proxy', { error: message }),
    })
  }

  /** What HAProxy runs with. */
  get configuration(): Configuration | undefined {
    return this.#served?.configuration
  }

  serviceChanged(key: string): void {
    if (![this.#newestPlan, this.#served?.plan].some((plan) => plan?.used.has(`services ${key}`))) return
    this.#changed.add(key)
    this.#changedSincePlan.add(key)
    this.#reconciler.wake()
  }

  planned(plan: Plan): void {
    this.#newestPlan = plan
    this.#changedSincePlan.clear()
  }

  /** The newest plan is in force. There is no configuration if this node serves no port. */
  async loaded(plan: Plan, configuration: Configuration | undefined): Promise<void> {
    this.#served = { plan, configuration }
    for (const key of this.#changedSincePlan) this.#changed.add(key)
    await this.#send()
  }

  stop(): Promise<void> {
    return this.#reconciler.stop()
  }

  async #send(): Promise<void> {
    const served = this.#served
    const changes = [...this.#changed].flatMap((key) => served?.plan.upstreamsNow(key) ?? [])
    this.#changed.clear()
    if (changes.some(({ needsPlan }) => needsPlan)) this.#replan()
    if (!served?.configuration) return
    served.configuration = withEndpoints(
      served.configuration,
      changes.flatMap(({ upstreams }) => upstreams),
    )
    if (!(await this.#haproxy.setServers(served.configuration))) this.#replan()
  }
}
