import type { Peer } from '../../../framework/peer-rpc.ts'

/**
 * The full peers that may hold a node's evidence, in order of preference: two of its site, and two of other sites.
 * Readers compute the same list, so no index is stored. Older members come first, so that a join displaces nobody. Pure.
 */
export function holdersOf(
  node: string,
  fullPeers: readonly Peer[],
  siteOf: (node: string) => string | undefined,
): Peer[] {
  const others = fullPeers
    .filter(({ name }) => name !== node)
    .sort((a, b) => a.joinedMs - b.joinedMs || a.number - b.number)
  const { near = [], far = [] } = Object.groupBy(others, ({ name }) => (siteOf(name) === siteOf(node) ? 'near' : 'far'))
  return [...near.slice(0, 2), ...far.slice(0, 2)]
}
