import { within } from '../../mesh/clock/deadline.ts'
import { Signal } from '../../mesh/concurrency/signal.ts'
import { isBranchRevision } from '../object/branch-revision.ts'
import { nodeLeaseNamespace, renewalIntervalMs } from '../object/node-lease.ts'
import { encodeLiveness, leasesPrefix, livenessKey } from '../resource/cache/liveness-record.ts'
import type { ResourceDefinition } from '../resource/definition.ts'
import { readNewest } from '../resource/read/newest.ts'
import type { Registry } from '../resource/registry.ts'

/** How many renewals are requested: for five minutes after a read, and for an hour by a watch. */
const [renewalsPerRead, renewalsPerWatch] = [10, 120]
/** How long a read with a resourceVersion, which needs no quorum, waits for one. */
const quorumWaitMs = 2000
/** How long a read waits for the leader's renewal. It is then served the Leases as they are. */
const renewalWaitMs = 5000
const retryMs = 5000

const instances = new WeakMap<Registry, LeaseReaders>()

/** Asks the leader to resume paused renewals for the API clients that read Node Leases on this node. */
export class LeaseReaders {
  readonly #registry: Registry
  readonly #changed = new Signal()
  #watches = 0
  #isRequesting = false

  /** Undefined unless a read of this resource and namespace can return Node Leases that a leader renews. */
  static of(registry: Registry, definition: ResourceDefinition, namespace: string): LeaseReaders | undefined {
    if (namespace !== nodeLeaseNamespace && namespace !== '') return undefined
    if (registry.cacheOf(definition).prefix !== leasesPrefix) return undefined
    if (isBranchRevision(registry.cache.revision)) return undefined
    if (!instances.has(registry)) instances.set(registry, new LeaseReaders(registry))
    return instances.get(registry)
  }

  private constructor(registry: Registry) {
    this.#registry = registry
    registry.cache.of(leasesPrefix).listen(() => {
      this.#changed.notify()
      if (this.#watches > 0) void this.#request()
    })
  }

  /** Waits for a renewal if the leader has skipped one. Does not wait for it without a quorum. */
  async freshen(resourceVersion: string | undefined): Promise<void> {
    if (!this.#isOld || !(await this.#hasQuorum(resourceVersion ? quorumWaitMs : undefined))) return
    const { clock } = this.#registry
    const endMs = clock.monotonicMs() + renewalWaitMs
    while (this.#isOld && this.#isPaused && clock.monotonicMs() < endMs) {
      void this.#request()
      await this.#changed.next(endMs - clock.monotonicMs())
    }
  }

  /** Keeps the renewals going until the returned function is called, which must happen once. */
  addWatch(): () => void {
    this.#watches++
    void this.#request()
    return () => void this.#watches--
  }

  /** Whether a renewal may have been skipped. Cluster time can be set back, so the record may be from the future. */
  get #isOld(): boolean {
    const { cache, clock } = this.#registry
    const { record } = cache.leases
    return record?.remaining !== undefined && Math.abs(clock.nowMs() - record.timeMs) > renewalIntervalMs
  }

  get #isPaused(): boolean {
    const { leases, isClosed } = this.#registry.cache
    return !isClosed && leases.record?.remaining === 0 && leases.names.some((name) => leases.isPausedFor(name))
  }

  async #hasQuorum(timeoutMs: number | undefined): Promise<boolean> {
    let hasQuorum = true
    const failed = () => {
      hasQuorum = false
    }
    const read = readNewest(this.#registry, failed)
    // The client's read itself reports an error of the store, if it depends on the store.
    await (timeoutMs ? within(timeoutMs, read, () => new Error('no quorum responded')) : read).catch(failed)
    return hasQuorum
  }

  /** Adds a request to the record, unless it has one. A failed request is repeated while a watch is open. */
  async #request(): Promise<void> {
    if (this.#isRequesting) return
    this.#isRequesting = true
    const registry = this.#registry
    while (this.#isPaused && registry.cache.leases.record?.requested === undefined) {
      try {
        await this.#commitRequest()
      } catch (error) {
        registry.log.debug('failed to request the renewal of Node Leases', { error: String(error) })
        if (this.#watches > 0) await this.#changed.next(retryMs)
        if (this.#watches === 0) break
      }
    }
    this.#isRequesting = false
  }

  async #commitRequest(): Promise<void> {
    const registry = this.#registry
    const record = registry.cache.leases.record!
    const value = encodeLiveness({ ...record, requested: this.#watches > 0 ? renewalsPerWatch : renewalsPerRead })
    const preconditions = [{ key: livenessKey, revision: record.revision }]
    const committed = await registry.commit(
      { preconditions, changes: [{ key: livenessKey, value }], class: 'transient' },
      { user: { name: 'system:skein', groups: [] }, warn: () => {} },
      'request lease renewals',
    )
    await (committed ? registry.cache.waitFor(committed.revision) : registry.refresh())
  }
}
