import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import type { BackendFacts } from './backends.ts'
import { judgeAddresses } from './judge.ts'
import type { AddressState, AddressStates } from './shared/address-state.ts'
import { Timeline } from './timeline.ts'

interface ObserverOptions extends Pick<BackendFacts, 'workloadsOf' | 'isHostDown'> {
  nodeName: string
  access: NetworkAccess
  clock: Clock
  log: Logger
}

/** The silence of a neighbour's host and the end of a start have no event. */
const troubleIntervalMs = 2000
/** A shorter outage is a failover or a restart, which needs no person. */
export const outageMs = 20_000

/** Keeps the states of the published addresses current. It has no timer while they all serve. */
export class AddressObserver implements AddressStates {
  readonly #options: ObserverOptions
  readonly #timeline = new Timeline()
  readonly #listeners = new Set<() => void>()
  readonly #loadBalancers = new Set<string>()
  readonly #reconciler: Reconciler
  readonly #unfollow: () => void
  #backends = new Set<string>()
  #states: readonly AddressState[] = []

  constructor(options: ObserverOptions) {
    const { access, log } = options
    this.#options = options
    this.#reconciler = new Reconciler({
      reconcile: () => this.#observe(),
      failed: ({ message }) => log.warn('the published addresses were not checked; trying again', { error: message }),
      retry: 10_000,
      cooldownMs: (durationMs) => Math.max(200, 20 * durationMs),
    })
    this.#unfollow = access.publications.onChange(() => this.#reconciler.wake())
    access.followProxy(() => this.#reconciler.wake())
    access.followServices((key) => {
      const isLoadBalancer = access.service(key)?.spec?.type === 'LoadBalancer'
      const isRelevant = isLoadBalancer ? this.#loadBalancers.add(key) : this.#loadBalancers.delete(key)
      if (isRelevant || this.#backends.has(key)) this.#reconciler.wake()
    })
    this.#reconciler.wake()
  }

  list(): readonly AddressState[] {
    return this.#states
  }

  /** Also notices what has no event, such as a scaled workload whose pod cannot be scheduled. */
  current(): readonly AddressState[] {
    if (this.#states.length > 0) this.#reconciler.wakeAfter(this.#observe() ?? Number.POSITIVE_INFINITY)
    return this.#states
  }

  /** The lasting outages that this node must report: at an address that it holds, or that nobody holds. */
  outages(): AddressState[] {
    const { nodeName, clock } = this.#options
    const isSettled = this.#states.every(({ state }) => state === 'serving')
    return (isSettled ? [] : this.current()).filter(
      ({ state, holder = nodeName, isMuted, sinceMs }) =>
        state === 'down' && holder === nodeName && !isMuted && clock.nowMs() - sinceMs >= outageMs,
    )
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  stop(): Promise<void> {
    this.#unfollow()
    return this.#reconciler.stop()
  }

  #observe(): number | undefined {
    const { access, clock, nodeName, workloadsOf, isHostDown } = this.#options
    const facts = { ...access, nodeName, workloadsOf, isHostDown, loadBalancers: this.#loadBalancers }
    this.#backends = new Set(access.publications.routes.flatMap(({ backends }) => backends))
    this.#timeline.update(judgeAddresses(facts), clock.nowMs())
    const { states } = this.#timeline
    if (!Bun.deepEquals(states, this.#states)) {
      this.#states = states
      for (const listener of this.#listeners) listener()
    }
    const isUnsettled = ({ state, reason }: AddressState): boolean =>
      reason === 'starting' || (state === 'unknown' && reason === 'pods-unreachable')
    return states.some(isUnsettled) ? troubleIntervalMs : undefined
  }
}
