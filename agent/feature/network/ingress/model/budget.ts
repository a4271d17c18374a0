/** How much of the proxy's configuration one namespace may fill. Every reload pays for all of it, on every node. Pure. */

import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { WorkBudget } from '../../../../framework/object-work/budget.ts'
import { ValidationError } from './checks.ts'
import { entryOf } from './model.ts'
import { budgetAnnotation, maxBudgetFactor } from './setting-names.ts'

/** The part of the cluster that budgets depend on. */
interface Objects {
  get(ref: typeof namespaces, key: string): KubernetesObject | undefined
  slicesOf(serviceKey: string): { endpoints?: unknown[] }[]
}

const limits = {
  routes: [8192, 'combinations of host, path and backend'],
  conditions: [4096, 'regular expressions and header, query or cookie matches'],
  settingsBytes: [4 * 1024 * 1024, 'bytes of settings'],
  tlsHosts: [2048, 'TLS hosts'],
  listeners: [256, 'Gateway listeners'],
  servers: [16_384, 'backend endpoints'],
  inheritedRules: [16_384, 'rules that hosts inherit from wildcard routes'],
  hostComparisons: [65_536, 'pairs of a route hostname and a listener'],
} as const

type Amounts = Partial<Record<keyof typeof limits, number>>

export interface Demand extends Omit<Amounts, 'servers'> {
  /** The key of each HAProxy backend's Service, by an id that equal backends share. Each lists all of its endpoints. */
  backends?: ReadonlyMap<string, string>
}

interface Account {
  spent: Amounts
  backendIds: Set<string>
  /** By the key of the Service. */
  backendCounts: Map<string, number>
}

export function budgetFactor(objects: Pick<Objects, 'get'>, namespace: string): number {
  const factor = Number(objects.get(namespaces, namespace)?.metadata?.annotations?.[budgetAnnotation])
  return Number.isInteger(factor) && factor > 1 ? Math.min(factor, maxBudgetFactor) : 1
}

/** How many conditions a regular expression counts as. PCRE2 compiles a group once for each counted repetition. */
export function patternCost(pattern: string): number {
  const parts = pattern.split('{')
  let size = pattern.length
  for (let at = 1; at < parts.length; at++) {
    // Extended syntax allows white space or `\E` between a group and its count.
    if (!/[)\sE]/.test(parts[at - 1]!.slice(-1))) continue
    const counts = parts[at]!.split('}', 1)[0]!.split(',', 2)
    size *= Math.max(1, ...counts.map((count) => Number(count) || 0))
  }
  return Math.ceil(Math.min(size, 65_536) / 128)
}

/** The accounts of one plan. Callers charge the oldest objects first, so those are the ones that stay served. */
export class Budget {
  readonly #objects: Objects
  readonly #reading: WorkBudget
  readonly #accounts = new Map<string, Account>()
  readonly #endpointCounts = new Map<string, number>()
  /** Services of objects that were refused for the number of their endpoints. */
  readonly #tooLarge = new Set<string>()

  constructor(objects: Objects) {
    this.#objects = objects
    this.#reading = new WorkBudget({
      unit: 'bytes of routes and Middlewares to read',
      perObject: 8_000_000,
      perNamespace: (namespace) => 16_000_000 * budgetFactor(objects, namespace),
      advice: 'use fewer or smaller routes and Middlewares',
    })
  }

  /** Call it before reading. The charge stays if the object is refused later, because the work was done. Throws ValidationError. */
  chargeReading(object: KubernetesObject, bytes: number): void {
    const refusal = this.#reading.charge(object, bytes)
    if (refusal) throw new ValidationError(refusal.message, refusal.reason)
  }

  /** Charges the whole demand to the object's namespace, or charges nothing and throws ValidationError. */
  charge({ metadata }: KubernetesObject, { backends = new Map(), ...demand }: Demand): void {
    const namespace = metadata!.namespace!
    const account = entryOf(this.#accounts, namespace, () => ({
      spent: {},
      backendIds: new Set<string>(),
      backendCounts: new Map(),
    }))
    const added = [...backends].filter(([id]) => !account.backendIds.has(id))
    const servers = added.reduce((sum, [, key]) => sum + entryOf(this.#endpointCounts, key, () => this.#count(key)), 0)
    const spent = { ...account.spent }
    for (const [name, amount] of Object.entries({ ...demand, servers }) as [keyof Amounts, number][]) {
      spent[name] = (spent[name] ?? 0) + amount
      const limit = limits[name][0] * budgetFactor(this.#objects, namespace)
      if (spent[name] <= limit) continue
      if (name === 'servers') for (const [, key] of added) this.#tooLarge.add(key)
      throw new ValidationError(
        `it does not fit into the budget of the namespace ${namespace}, which is ${limit} ${limits[name][1]}, oldest objects first: ` +
          `remove some, or ask an administrator to annotate the namespace with a factor such as ${budgetAnnotation}=2`,
        'OverBudget',
      )
    }
    account.spent = spent
    for (const [id, key] of added) {
      account.backendIds.add(id)
      account.backendCounts.set(key, (account.backendCounts.get(key) ?? 0) + 1)
    }
  }

  /** Whether the Service's current endpoints fit into every budget that pays for them. */
  fitsEndpoints(key: string): boolean {
    this.#endpointCounts.set(key, this.#count(key))
    return [...this.#accounts].every(([namespace, { backendCounts }]) => {
      if (!backendCounts.has(key)) return true
      const servers = [...backendCounts].reduce((sum, [one, count]) => sum + count * this.#endpointCounts.get(one)!, 0)
      return servers <= limits.servers[0] * budgetFactor(this.#objects, namespace)
    })
  }

  /** Services whose next change may let a refused object fit. */
  get tooLarge(): ReadonlySet<string> {
    return this.#tooLarge
  }

  #count(key: string): number {
    return this.#objects.slicesOf(key).reduce((sum, { endpoints }) => sum + (endpoints?.length ?? 0), 0)
  }
}
