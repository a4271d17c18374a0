/** Advice about where the voters are, which must be possible with the servers that exist. Pure. */
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'

const peersBySite = (nodes: readonly Node[]) =>
  Map.groupBy(
    nodes.filter((node) => !isEdgeNode(node)),
    siteOf,
  )
const quorumOf = (voters: readonly string[]): number => Math.floor(voters.length / 2) + 1
const serversText = (count: number): string => (count === 1 ? 'a server' : `${count} servers`)

/** For a site that holds the quorum. Undefined if another site has enough servers to take it over. */
export function missingServersAdvice(
  site: string,
  nodes: readonly Node[],
  voters: readonly string[],
): string | undefined {
  const sizes = [...peersBySite(nodes)].map(([name, peers]) => (name === site ? 0 : peers.length))
  const missing = quorumOf(voters) - Math.max(0, ...sizes)
  if (missing <= 0) return undefined
  return `No other site has enough servers for a quorum. Add ${serversText(missing)} to the site that should keep it, which must be the home site (skein site home).`
}

/** What happens now that this site is the home site. */
export function homeOutlook(site: string, nodes: readonly Node[], voters: readonly string[]): string {
  const peers = peersBySite(nodes).get(site) ?? []
  const possible = Math.min(peers.length, voters.length)
  const missing = quorumOf(voters) - possible
  if (missing > 0)
    return `it can hold only ${possible} of ${voters.length} voters, so add ${serversText(missing)} there to keep quorum without the other sites`
  const held = peers.filter(({ metadata }) => voters.includes(metadata!.name!)).length
  return held < possible
    ? 'voters move there within a few minutes'
    : `it already has ${held} of ${voters.length} voters`
}
