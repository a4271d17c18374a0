/** Decides which site each edge node belongs to. Pure. ../edge/DESIGN.md explains the rules. */
import type { Member } from '../../../../mesh/identity/member.ts'
import { discoverSites, type Proposal, type SiteMember } from './discovery.ts'

export type EdgeMember = SiteMember & Pick<Member, 'site' | 'hasReusedToken'>

interface Discovered {
  proposals: Map<string, Proposal>
  /** By node name, the site that an edge node asks for and does not get yet. */
  unconfirmed: Map<string, string>
}

/**
 * An edge node gets a site once, which only an administrator can change. It has no influence on the sites of full peers.
 * @param protectedSites the sites that have both Nodes and bound namespaces
 */
export function discoverSitesWithEdges(
  peers: readonly SiteMember[],
  edges: readonly EdgeMember[],
  protectedSites: ReadonlySet<string | undefined>,
): Discovered {
  const proposals = discoverSites(peers)
  const unconfirmed = new Map<string, string>()
  const all = [...peers, ...edges.map((edge) => ({ ...edge, flag: edge.label ? undefined : (edge.site ?? edge.flag) }))]
  let ofAll: Map<string, Proposal> | undefined
  for (const { name, label, assigned, site, hasReusedToken } of edges) {
    const given = label ?? site
    if (given === undefined) {
      ofAll ??= discoverSites(all)
      const proposal = ofAll.get(name)!
      const wanted = proposal.assignment.site
      // The newcomer's own list of neighbours may be a lie.
      const isSeen = all.some((other) => other.label === wanted && other.neighbours.includes(name))
      if (hasReusedToken && protectedSites.has(wanted) && !isSeen) unconfirmed.set(name, wanted)
      else proposals.set(name, proposal)
    } else if (label === undefined || label !== assigned?.site) {
      proposals.set(name, { assignment: { site: given, namedBy: 'label', previous: assigned?.site }, settleMs: 0 })
    }
  }
  return { proposals, unconfirmed }
}
