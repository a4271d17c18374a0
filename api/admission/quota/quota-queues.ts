import type { AdmissionRequest } from '../../resource/admission.ts'
import { storedBytes } from '../../resource/cache/item.ts'
import { objectKey } from '../../resource/cache/key.ts'
import type { TransactionDraft } from '../../resource/definition.ts'
import type { Registry } from '../../resource/registry.ts'
import { resourcequotas } from '../../schema/generated/resources.ts'
import type { ResourceQuota } from '../../schema/generated/types/core-v1.ts'
import { type Amounts, amountsOf, growth, takeFrom, textsOf } from '../../schema/quota/amounts.ts'
import type { Evaluator } from '../../schema/quota/evaluator.ts'
import { type Charged, chargedQuotas } from './charged.ts'
import { mark, markOf } from './marks.ts'

/** Writes that are charged by one transaction. */
const maxTogether = 200
/** After this many consecutive rounds a node pauses, so that other nodes can charge the quotas too. */
const turnsInARow = 10
/** The upper limit of that pause: there may be no other node waiting. */
const maxPauseMs = 500
const maxAttempts = 100

interface Waiting {
  request: AdmissionRequest
  evaluator: Evaluator
  go(): void
  refuse(error: unknown): void
}

/** What was charged for a write, by quota. */
type Charge = Map<string, Amounts>

/**
 * Queues the writes that change a namespace's quotas, because all but one of several concurrent writes would conflict.
 * A single write is charged in its own transaction. Writes that queue up meanwhile are charged together in one
 * transaction and then run concurrently, each on the condition that the usage has not been recounted since (a recount
 * would have missed it). Unused charges are refunded, or corrected by the next recount if this node fails.
 */
export class QuotaQueues {
  readonly #registry: Registry
  /** The waiting writes by namespace. A namespace without an entry has no write in progress. */
  readonly #lines = new Map<string, Waiting[]>()
  #turns = 0

  constructor(registry: Registry) {
    this.#registry = registry
  }

  /** Throws ApiError 403 if a quota would be exceeded. */
  charge(request: AdmissionRequest, evaluator: Evaluator): Promise<void> | undefined {
    const { namespace, context, draft, view } = request
    const charged = chargedQuotas(request, evaluator, view.list(resourcequotas, namespace) as ResourceQuota[])
    // Staged writes accumulate, even in a dry run. In a queue they would deadlock on each other.
    if (context.isStaged) this.#put(charged, draft)
    if (context.dryRun || context.isStaged) return undefined
    const line = this.#lines.get(namespace)
    if (!charged.some(({ used }) => used)) this.#put(charged, draft)
    else if (line) return new Promise((go, refuse) => line.push({ request, evaluator, go, refuse }))
    else {
      this.#lines.set(namespace, [])
      this.#alone(request, charged)
    }
    return undefined
  }

  #quotasOf(namespace: string): ResourceQuota[] {
    return this.#registry.view().list(resourcequotas, namespace) as ResourceQuota[]
  }

  #alone({ namespace, draft }: AdmissionRequest, charged: Charged[]): void {
    this.#put(charged, draft)
    const beganMs = performance.now()
    draft.settled = () => this.#end(namespace, beganMs)
  }

  #put(charged: Charged[], draft: Pick<TransactionDraft, 'preconditions' | 'changes'>): void {
    for (const { quota, used } of charged) {
      const { namespace = '', name = '', resourceVersion } = quota.metadata!
      const key = objectKey(resourcequotas, namespace, name)
      draft.preconditions.push({ key, revision: Number(resourceVersion) })
      if (used) draft.changes.push({ key, value: storedBytes(withUsed(quota, used) as never) })
    }
  }

  /**
   * Pauses now and then, because the leader sees each write first and would otherwise always win against other nodes.
   */
  #end(namespace: string, beganMs: number): void {
    if (++this.#turns % turnsInARow > 0) this.#next(namespace)
    else setTimeout(() => this.#next(namespace), Math.min(maxPauseMs, 2 * (performance.now() - beganMs)))
  }

  #next(namespace: string): void {
    const line = this.#lines.get(namespace)!
    const some = line.splice(0, maxTogether)
    const [first] = some
    if (!first) this.#lines.delete(namespace)
    else if (some.length > 1) void this.#together(namespace, some)
    else {
      try {
        this.#alone(first.request, chargedQuotas(first.request, first.evaluator, this.#quotasOf(namespace)))
        first.go()
      } catch (error) {
        first.refuse(error)
        this.#next(namespace)
      }
    }
  }

  async #together(namespace: string, some: Waiting[]): Promise<void> {
    const beganMs = performance.now()
    const charges = new Map<Waiting, Charge>()
    try {
      const counted = await this.#chargeAll(namespace, some, charges)
      // The next are charged while these are written.
      void this.#registry.catchUp().then(() => this.#end(namespace, beganMs))
      let left = charges.size
      const unused: Charge[] = []
      for (const [{ request, go }, charge] of charges) {
        const { draft } = request
        draft.preconditions.push(counted)
        draft.changes.push(mark('used', namespace))
        draft.settled = (isWritten) => {
          if (!isWritten) unused.push(charge)
          // If the refund cannot be written, the next recount corrects the usage.
          if (--left === 0) this.#giveBack(namespace, unused, counted).catch(() => {})
        }
        go()
      }
    } catch (error) {
      for (const { refuse } of some) refuse(error)
      this.#next(namespace)
    }
  }

  /**
   * Charges the writes and rejects those that exceed a quota. Returns the precondition under which the charges stay
   * valid.
   */
  async #chargeAll(namespace: string, some: Waiting[], charges: Map<Waiting, Charge>) {
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      charges.clear()
      const counted = markOf(this.#registry, 'counted', namespace)
      const before = this.#quotasOf(namespace)
      let quotas = before
      const refused = new Map<Waiting, unknown>()
      for (const one of some) {
        try {
          const charged = chargedQuotas(one.request, one.evaluator, quotas)
          charges.set(one, new Map(charged.flatMap((of) => chargeOf(of))))
          quotas = quotas.map((quota) => {
            const used = charged.find((of) => of.quota === quota)?.used
            return used ? withUsed(quota, used) : quota
          })
        } catch (error) {
          refused.set(one, error)
        }
      }
      const changed = quotas.flatMap((quota, at) => {
        return quota === before[at] ? [] : [{ quota: before[at]!, used: amountsOf(quota.status?.used) }]
      })
      const draft: TransactionDraft = { preconditions: [counted], changes: [] }
      this.#put(changed, draft)
      const why = `charge ${charges.size} writes to the quotas of ${namespace}`
      const { context } = some[0]!.request
      if (changed.length === 0 || (await this.#registry.commit({ ...draft, class: 'durable' }, context, why))) {
        for (const [{ refuse }, error] of refused) refuse(error)
        return counted
      }
      await this.#registry.catchUp()
    }
    throw new Error(`the quotas of ${namespace} kept changing`)
  }

  /** Refunds unused charges, unless a recount has already dropped them. */
  async #giveBack(namespace: string, unused: Charge[], counted: { key: string; revision: number }): Promise<void> {
    for (let attempt = 0; unused.length > 0 && attempt < maxAttempts; attempt++) {
      if (markOf(this.#registry, 'counted', namespace).revision !== counted.revision) return
      const changed = this.#quotasOf(namespace).flatMap((quota) => {
        const used = amountsOf(quota.status?.used)
        const all = unused.flatMap((charge) => charge.get(quota.metadata!.name!) ?? [])
        for (const amounts of all) takeFrom(used, amounts)
        return all.length === 0 ? [] : [{ quota, used }]
      })
      const draft: TransactionDraft = { preconditions: [counted], changes: [] }
      this.#put(changed, draft)
      const context = { user: { name: 'system:apiserver', groups: [] }, warn() {} }
      const why = `give back what was not used of the quotas of ${namespace}`
      if (await this.#registry.commit({ ...draft, class: 'durable' }, context, why)) return
      await this.#registry.catchUp()
    }
  }
}

function withUsed(quota: ResourceQuota, used: Amounts): ResourceQuota {
  return { ...quota, status: { ...quota.status, used: textsOf(used) } }
}

function chargeOf({ quota, used }: Charged): [string, Amounts][] {
  return used ? [[quota.metadata!.name!, growth(used, amountsOf(quota.status?.used))]] : []
}
