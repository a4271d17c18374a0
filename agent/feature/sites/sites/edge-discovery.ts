/** Decides which site each edge node belongs to. Pure. ../edge/DESIGN.md explains the rules. */
import type { Member } from '../../../../mesh/identity/member.ts'
import { discoverSites, type Proposal, type SiteMember } from './discovery.ts'

export type EdgeMember = SiteMember & Pick<Member, 'site'>

/** An edge node gets a site once, which only an administrator can change. It has no influence on the sites of full peers. */
export function discoverSitesWithEdges(
  peers: readonly SiteMember[],
  edges: readonly EdgeMember[],
): Map<string, Proposal> {
  const proposals = discoverSites(peers)
  const all = [...peers, ...edges.map((edge) => ({ ...edge, flag: edge.label ? undefined : (edge.site ?? edge.flag) }))]
  let ofAll: Map<string, Proposal> | undefined
  for (const { name, label, assigned, site } of edges) {
    const given = label ?? site
    if (given === undefined) {
      ofAll ??= discoverSites(all)
      proposals.set(name, ofAll.get(name)!)
    } else if (label === undefined || label !== assigned?.site) {
      proposals.set(name, { assignment: { site: given, namedBy: 'label', previous: assigned?.site }, settleMs: 0 })
    }
  }
  return proposals
}
