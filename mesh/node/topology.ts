import { voterRules } from '../consensus/voter-selection.ts'
import type { Membership } from '../identity/membership.ts'
import type { Topology } from '../route/link-planner.ts'
import { dhtOf } from '../swarm/dht-choice.ts'

/** The members and their places in the network, from which each node chooses its standing links. */
export function topologyOf(membership: Membership): Topology {
  const gone = new Set(membership.gone)
  const members = membership.admitted.map(({ key }) => {
    const finding = membership.finding(key)
    return {
      key,
      isPublic: finding?.publicAddress !== undefined,
      listens: finding?.listens ?? false,
      // A member that has not announced itself yet is assumed to be an ordinary one.
      hasRendezvous: finding === undefined || finding.rendezvous.length > 0 || dhtOf(finding) !== 'none',
      neighbours: finding?.neighbours.filter((neighbour) => membership.edge(neighbour) === undefined) ?? [],
      isGone: gone.has(key),
      reach: finding,
      ...membership.siteOf(key),
    }
  })
  return { members, wantedVoters: membership.wantedVoters ?? voterRules.wantedVoters }
}
