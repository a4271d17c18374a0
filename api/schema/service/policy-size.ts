import type { NetworkPolicy } from '../generated/types/networking-v1.ts'

/** Each different peer selector and named port is a set in the kernel that may hold every pod of the cluster. */
export const maxSetsPerPolicy = 250

const rulesOf = (spec: NetworkPolicy['spec']) => [
  ...(spec?.ingress ?? []).map(({ from: peers, ports }) => ({ peers, ports })),
  ...(spec?.egress ?? []).map(({ to: peers, ports }) => ({ peers, ports })),
]

/** One key for each such set. */
export function policySets({ spec }: NetworkPolicy): Set<string> {
  const sets = new Set<string>()
  for (const { peers = [], ports = [] } of rulesOf(spec)) {
    for (const { ipBlock, namespaceSelector, podSelector } of peers)
      if (ipBlock === undefined) sets.add(JSON.stringify([namespaceSelector, podSelector]))
    for (const { protocol = 'TCP', port } of ports) if (typeof port === 'string') sets.add(`${protocol} ${port}`)
  }
  return sets
}

/** Each list of several ports or networks is an anonymous set, and nft's time grows with the square of their number. */
export const maxListsPerPolicy = 1000

export function policyLists({ spec }: NetworkPolicy): number {
  let count = 0
  for (const { peers = [], ports = [] } of rulesOf(spec)) {
    const networks = peers.reduce((sum, { ipBlock }) => sum + (ipBlock ? 1 + (ipBlock.except?.length ?? 0) : 0), 0)
    const byProtocol = Map.groupBy(ports, ({ protocol = 'TCP' }) => protocol)
    count += Number(networks > 1) + [...byProtocol.values()].filter(({ length }) => length > 1).length
  }
  return count
}

/** With `before`, only a size that grows counts, so that a stored policy can be updated. */
export function policySizeError(policy: NetworkPolicy, before: NetworkPolicy = {}): string | undefined {
  const lists = policyLists(policy)
  if (lists > maxListsPerPolicy && lists > policyLists(before))
    return `its rules have ${lists} lists of several ports or networks, and the limit is ${maxListsPerPolicy}: combine rules that have the same ports or peers`
  const { size } = policySets(policy)
  if (size <= maxSetsPerPolicy || size <= policySets(before).size) return undefined
  return `it has ${size} different peer selectors and named ports, and the limit is ${maxSetsPerPolicy}: select the peers by a common label`
}
