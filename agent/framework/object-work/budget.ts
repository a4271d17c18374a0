/** Estimates the work that an object expands to, and charges it to the object's namespace before it is done. Pure. */
import type { KubernetesObject } from '../../../api/object/object.ts'

/** Why no work is done for an object. The reason and the message go into its condition or event. */
export class SetAside {
  constructor(
    readonly reason: 'OverBudget' | 'SetAside',
    readonly message: string,
  ) {}
}

/** Many small values take more time and memory than one text of the same length. */
export const bytesPerValue = 16

const weights = new WeakMap<object, number>()

/** The length of a JSON value's texts and keys, plus `bytesPerValue` for each value. The value must not change afterwards. */
export function weightOf(root: object | null | undefined): number {
  if (typeof root !== 'object' || root === null) return 0
  let bytes = weights.get(root) ?? 0
  for (const left: unknown[] = bytes > 0 ? [] : [root]; left.length > 0;) {
    const value = left.pop()
    bytes += bytesPerValue
    if (typeof value === 'string') bytes += value.length
    else if (Array.isArray(value)) for (const item of value) left.push(item)
    else if (typeof value === 'object') {
      for (const key in value) {
        bytes += key.length
        left.push((value as Record<string, unknown>)[key])
      }
    }
  }
  weights.set(root, bytes)
  return bytes
}

export interface WorkLimits {
  /** What is counted, such as `bytes of Deployments`. */
  unit: string
  perObject: number
  perNamespace(namespace: string): number
  /** What to do about an object that does not fit. */
  advice: string
}

const ageOf = ({ metadata }: KubernetesObject): string =>
  `${(metadata as { creationTimestamp?: string }).creationTimestamp} ${metadata?.name}`
const shown = (amount: number): string => amount.toLocaleString('en-US')

/** The accounts of one pass over objects. Charge the oldest first, so that a new object displaces nothing. */
export class WorkBudget {
  readonly #spent = new Map<KubernetesObject | string, number>()

  constructor(private readonly limits: WorkLimits) {}

  /** Charges the whole amount, or charges nothing and returns the reason. */
  charge(object: KubernetesObject, amount: number): SetAside | undefined {
    const { unit, perObject, perNamespace, advice } = this.limits
    const namespace = object.metadata?.namespace ?? ''
    const own = (this.#spent.get(object) ?? 0) + amount
    const total = (this.#spent.get(namespace) ?? 0) + amount
    if (own > perObject)
      return new SetAside('OverBudget', `it expands to more than ${shown(perObject)} ${unit}: ${advice}`)
    if (total > perNamespace(namespace)) {
      const limit = `${shown(perNamespace(namespace))} ${unit}, oldest objects first`
      return new SetAside(
        'OverBudget',
        `it does not fit into the budget of the namespace ${namespace}, which is ${limit}: ${advice}`,
      )
    }
    this.#spent.set(object, own).set(namespace, total)
    return undefined
  }

  /** For a controller that handles one object at a time: charges the older objects of its namespace, and then the object. */
  chargeAfterOlder<T extends KubernetesObject>(
    object: T,
    all: readonly T[],
    costOf: (one: T) => number,
  ): SetAside | undefined {
    const age = ageOf(object)
    const older = all.map((one) => ({ one, age: ageOf(one) })).filter((other) => other.age < age)
    for (const { one } of older.sort((a, b) => (a.age < b.age ? -1 : 1))) this.charge(one, costOf(one))
    return this.charge(object, costOf(object))
  }
}
