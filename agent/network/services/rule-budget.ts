import type { Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import { serviceSizeError } from '../../../api/schema/service/service-size.ts'

/** A rule is a port at an address, or one endpoint behind it. Each costs every node a few kilobytes. */
export const maxRulesPerService = 50_000
export const maxRulesPerNamespace = 100_000

/** At least as many rules as a Service will have, counted without building one. */
export function ruleCount({ spec, status }: Service, slices: readonly EndpointSlice[], moreAddresses: number): number {
  const endpoints = new Map<string, number>()
  for (const slice of slices)
    for (const { name = '' } of slice.ports ?? [])
      endpoints.set(name, (endpoints.get(name) ?? 0) + (slice.endpoints?.length ?? 0))
  const addresses = 1 + (spec?.externalIPs?.length ?? 0) + (status?.loadBalancer?.ingress?.length ?? 0) + moreAddresses
  return (spec?.ports ?? []).reduce(
    (sum, { name = '', nodePort }) => sum + (addresses + (nodePort ? 1 : 0)) * (1 + (endpoints.get(name) ?? 0)),
    0,
  )
}

/** Keeps one Service, and the Services of one namespace together, from filling the node's memory with rules. */
export class RuleBudget {
  /** By `namespace/name`: why a Service has no rules. */
  readonly skipped = new Map<string, string>()
  readonly #counts = new Map<string, number>()
  readonly #totals = new Map<string, number>()
  /** Services that would fit if their namespace had room, with their counts. */
  readonly #waiting = new Map<string, number>()

  /** Whether the rules of this Service may be built. `service` is undefined for one that is gone or has no rules. */
  admit(key: string, service: Service | undefined, slices: readonly EndpointSlice[], moreAddresses = 0): boolean {
    const namespace = namespaceOf(key)
    const others = (this.#totals.get(namespace) ?? 0) - (this.#counts.get(key) ?? 0)
    const count = service ? ruleCount(service, slices, moreAddresses) : 0
    const own =
      count > maxRulesPerService
        ? `its ports, addresses and endpoints multiply to ${count} rules, and the limit is ${maxRulesPerService}: use fewer`
        : undefined
    const fault = (service && serviceSizeError(service)) ?? own
    const isWaiting = !fault && others + count > maxRulesPerNamespace
    const used = fault || isWaiting ? 0 : count
    put(this.#counts, key, used)
    put(this.#totals, namespace, others + used)
    put(this.#waiting, key, isWaiting ? count : 0)
    const full = `the Services of its namespace multiply to more than ${maxRulesPerNamespace} rules: use fewer ports, addresses or endpoints`
    put(this.skipped, key, isWaiting ? full : fault)
    return used > 0
  }

  /** Keys of skipped Services for which their namespace has room now. */
  fitting(): string[] {
    return [...this.#waiting].flatMap(([key, count]) =>
      (this.#totals.get(namespaceOf(key)) ?? 0) + count <= maxRulesPerNamespace ? key : [],
    )
  }
}

const namespaceOf = (key: string): string => key.slice(0, key.indexOf('/'))

function put<T>(map: Map<string, T>, key: string, value: T | undefined): void {
  if (value) map.set(key, value)
  else map.delete(key)
}
