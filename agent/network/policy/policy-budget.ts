import type { NetworkPolicy } from '../../../api/schema/generated/types/networking-v1.ts'
import { policyLists, policySets, policySizeError } from '../../../api/schema/service/policy-size.ts'
import { OwnerCounts } from '../../../mesh/concurrency/owner-counts.ts'

/** Different peer selectors and named ports in all policies of a namespace. */
export const maxSetsPerNamespace = 1000
/** Lists of several ports or networks, likewise. */
export const maxListsPerNamespace = 2000

/** Keeps the product of selectors and pods bounded. A policy that does not fit still isolates its pods, and allows nothing. */
export class PolicyBudget {
  /** By `namespace/name`: the policies that do not fit, and why. */
  readonly closed = new Map<string, { policy: NetworkPolicy; why: string }>()
  readonly #sets = new Map<string, Set<string>>()
  /** By namespace: how many policies use each set. */
  readonly #uses = new Map<string, Map<string, number>>()
  /** By the key of a policy, and by namespace for all its policies. */
  readonly #lists = new OwnerCounts()

  /** What to enforce for the policy. */
  admit(key: string, policy: NetworkPolicy): NetworkPolicy {
    this.release(key)
    const sets = policySets(policy)
    const namespace = key.split('/')[0]!
    const uses = this.#uses.get(namespace) ?? new Map<string, number>()
    const why = this.#fault(namespace, policy)
    if (why) {
      this.closed.set(key, { policy, why })
      const { egress = [], policyTypes = ['Ingress', ...(egress.length > 0 ? ['Egress'] : [])] } = policy.spec ?? {}
      return { ...policy, spec: { ...policy.spec, policyTypes, ingress: [], egress: [] } }
    }
    for (const set of sets) uses.set(set, (uses.get(set) ?? 0) + 1)
    if (uses.size > 0) this.#uses.set(namespace, uses)
    this.#sets.set(key, sets)
    const lists = policyLists(policy)
    for (const account of [key, namespace]) this.#lists.add(account, lists)
    return policy
  }

  release(key: string): void {
    const namespace = key.split('/')[0]!
    const uses = this.#uses.get(namespace)
    for (const set of this.#sets.get(key) ?? []) {
      if (uses!.get(set) === 1) uses!.delete(set)
      else uses!.set(set, uses!.get(set)! - 1)
    }
    if (uses?.size === 0) this.#uses.delete(namespace)
    this.#sets.delete(key)
    const lists = this.#lists.of(key)
    for (const account of [key, namespace]) this.#lists.add(account, -lists)
    this.closed.delete(key)
  }

  /** Closed policies that fit by now. */
  fitting(): NetworkPolicy[] {
    return [...this.closed].flatMap(([key, { policy }]) => (this.#fault(key.split('/')[0]!, policy) ? [] : [policy]))
  }

  #fault(namespace: string, policy: NetworkPolicy): string | undefined {
    const uses = this.#uses.get(namespace) ?? new Map()
    const own = policySizeError(policy)
    if (own) return own
    if (uses.size + policySets(policy).difference(uses).size > maxSetsPerNamespace)
      return `the policies of its namespace have more than ${maxSetsPerNamespace} different peer selectors and named ports`
    if (this.#lists.of(namespace) + policyLists(policy) > maxListsPerNamespace)
      return `the policies of its namespace have more than ${maxListsPerNamespace} lists of several ports or networks`
    return undefined
  }
}
