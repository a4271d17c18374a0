import type { Revision } from '../../mesh/store/store.ts'
import type { LivenessRecorder } from '../object/node-lease.ts'
import { encodeLiveness, livenessKey } from '../resource/cache/liveness-record.ts'
import type { TransactionDraft } from '../resource/definition.ts'
import type { Registry } from '../resource/registry.ts'
import { maxAttempts } from '../resource/write/write.ts'

/** Writes the liveness record for the leader of one Raft term. */
export class LivenessWriter implements LivenessRecorder {
  readonly #registry: Registry
  readonly #term: number
  /** The store's revision if the last renewal is the only write since it was drafted. */
  #idleRevision: Revision | undefined

  constructor(registry: Registry, term: number) {
    this.#registry = registry
    this.#term = term
  }

  get isRequested(): boolean {
    return this.#registry.cache.leases.record?.requested !== undefined
  }

  isPausedFor(name: string): boolean {
    return this.#registry.cache.leases.isPausedFor(name)
  }

  maySkip(alive: ReadonlySet<string>): boolean {
    return this.#registry.cache.leases.record?.remaining === 0 && !this.isRequested && this.#isIdle(alive)
  }

  renew(alive: ReadonlySet<string>, timeMs: number): Promise<void> {
    return this.#commit(() => {
      const { leases } = this.#registry.cache
      const names = leases.names.filter((name) => !alive.has(name))
      const silent = new Map(names.map((name) => [name, leases.renewalOf(name)]))
      const value = encodeLiveness({ timeMs, silent, remaining: this.#nextRemaining(alive) })
      this.#idleRevision = this.#registry.store.revision + 1
      return { preconditions: [], changes: [{ key: livenessKey, value }] }
    })
  }

  #isIdle(alive: ReadonlySet<string>): boolean {
    const { store, cache } = this.#registry
    const { names, record } = cache.leases
    if (store.revision !== this.#idleRevision || record?.revision !== store.revision) return false
    return names.every((name) => alive.has(name) !== record.silent.has(name))
  }

  /** Two renewals follow every other write. They store its commit index on the voters, and cause a checksum that covers it. */
  #nextRemaining(alive: ReadonlySet<string>): number {
    const { remaining = 0, requested = 0 } = this.#registry.cache.leases.record ?? {}
    return Math.max(remaining - 1, requested, this.#isIdle(alive) ? 0 : 1)
  }

  async #commit(draft: () => TransactionDraft): Promise<void> {
    const registry = this.#registry
    const context = { user: { name: 'system:skein', groups: [] }, term: this.#term, warn: () => {} }
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const { preconditions, changes } = draft()
      preconditions.push({ key: livenessKey, revision: registry.cache.leases.recordRevision })
      const committed = await registry.commit({ preconditions, changes, class: 'transient' }, context, 'renew leases')
      if (committed) return await registry.catchUp()
      await registry.refresh()
    }
    throw new Error('the liveness record was not written, because Node Leases kept changing')
  }
}
