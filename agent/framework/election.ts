/** Work that needs no leader or quorum goes to the linked member with the lowest number. */

import { linkedMembers, type Peers } from './peer-rpc.ts'

/** Whether a member with a lower number is not linked to this node. It may be doing the work beyond a network partition. */
export function missesEarlierMember(peers: Peers): boolean {
  const linked = linkedMembers(peers)
  const rank = linked.findIndex(({ key }) => key === peers.links.self)
  const ownNumber = linked[rank]?.number ?? 0
  return peers.members().filter(({ number }) => number < ownNumber).length > rank
}

/** Whether this peer comes before this node in an election. */
export function precedesThisNode(peers: Peers, peer: string): boolean {
  const keys = linkedMembers(peers).map(({ key }) => key)
  return keys.indexOf(peer) < keys.indexOf(peers.links.self)
}
