import type { Informer } from '../../../api/client/informer.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import { forbidden } from '../../../api/object/status.ts'
import { nameOf, namespaceOf } from '../object/meta.ts'

/** Pending pods of one namespace, and likewise its pending PVCs, beyond which controllers create no more. */
export const maxPending = { count: 5000, bytes: 32 * 1024 * 1024 }
/**
 * An object that is no longer pending counts with what it has beyond this size. Otherwise a large template could be
 * copied without limit by pods that a node rejects, or that finish at once.
 */
const ordinaryBytes = 32 * 1024
/** Namespaces whose usage is remembered. */
const maxKept = 1000

interface Usage {
  count: number
  bytes: number
}

/** An upper estimate of a namespace's pending objects, and the part that is being created now. */
interface Account {
  estimate: Usage
  underWay: Usage
}

/**
 * A small workload with a huge `replicas` or `parallelism` would otherwise fill every node's memory with copies of its
 * template. Pods that run are limited by the nodes, so the pending ones are limited here.
 */
export class PendingLimit<T extends KubernetesObject> {
  readonly #accounts = new Map<string, Account>()
  readonly #sizes = new WeakMap<T, number>()

  constructor(
    private readonly ref: ResourceRef<T>,
    private readonly informer: Informer<T>,
  ) {}

  /** Calls `create` if the object's namespace has room. Otherwise throws ApiError 403, as a ResourceQuota does. */
  async admit(object: T, create: () => Promise<T>): Promise<T> {
    const namespace = namespaceOf(object)
    const bytes = JSON.stringify(object).length
    const account = this.#accountOf(namespace)
    // The estimate only grows, and is corrected when it reaches the limit: counting takes a pass over the namespace.
    if (!fits(account.estimate, bytes)) account.estimate = this.#count(namespace, account.underWay)
    if (!fits(account.estimate, bytes)) {
      const limit = `${maxPending.count} pending ${this.ref.resource} or ${maxPending.bytes >> 20} MiB of pending and unusually large ones`
      const why = `namespace ${namespace} has reached the limit of ${limit}: scale down, delete finished ones, or fix what keeps them pending`
      throw forbidden(this.ref, nameOf(object), why)
    }
    add(account.estimate, 1, bytes)
    add(account.underWay, 1, bytes)
    try {
      const created = await create()
      add(account.estimate, 0, this.#sizeOf(created) - bytes)
      return created
    } finally {
      add(account.underWay, -1, -bytes)
    }
  }

  #accountOf(namespace: string): Account {
    const known = this.#accounts.get(namespace)
    if (known) return known
    if (this.#accounts.size >= maxKept) this.#accounts.clear()
    const underWay = { count: 0, bytes: 0 }
    const account = { estimate: this.#count(namespace, underWay), underWay }
    this.#accounts.set(namespace, account)
    return account
  }

  #count(namespace: string, underWay: Usage): Usage {
    const usage = { ...underWay }
    for (const object of this.informer.list(namespace)) {
      const { phase } = (object as { status?: { phase?: string } }).status ?? {}
      if (phase === 'Pending') add(usage, 1, this.#sizeOf(object))
      else add(usage, 0, Math.max(0, this.#sizeOf(object) - ordinaryBytes))
    }
    return usage
  }

  #sizeOf(object: T): number {
    const bytes = this.#sizes.get(object) ?? JSON.stringify(object).length
    this.#sizes.set(object, bytes)
    return bytes
  }
}

const fits = (usage: Usage, bytes: number) => usage.count < maxPending.count && usage.bytes + bytes <= maxPending.bytes

function add(usage: Usage, count: number, bytes: number): void {
  usage.count += count
  usage.bytes += bytes
}

const limited = new Set(['pods', 'persistentvolumeclaims'])
const limits = new WeakMap<object, unknown>()

/** The limit that all controllers with this informer share; undefined for kinds that have none. */
export function pendingLimitOf<T extends KubernetesObject>(
  ref: ResourceRef<T>,
  informer: Informer<T>,
): PendingLimit<T> | undefined {
  if (ref.group !== '' || !limited.has(ref.resource)) return undefined
  if (!limits.has(informer)) limits.set(informer, new PendingLimit(ref, informer))
  return limits.get(informer) as PendingLimit<T>
}
