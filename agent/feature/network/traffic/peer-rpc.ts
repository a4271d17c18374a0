import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { linkedMembers, type Peer, PeerCall, type Peers } from '../../../framework/peer-rpc.ts'
import type { NodeTraffic } from './usage.ts'

export const peerTrafficCall = new PeerCall<{ days: number }, NodeTraffic>('traffic', 30_000)

/** The traffic of the named members, or of all, in name order. A member that does not respond has an `error`. */
export async function askMembers(
  peers: Peers,
  { days, nodes }: { days: number; nodes?: string[] },
  own: () => Promise<NodeTraffic>,
): Promise<NodeTraffic[]> {
  const members = peers.members().toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const unknown = nodes?.find((node) => !members.some(({ name }) => name === node))
  if (unknown !== undefined) throw new AdminRefusal(`there is no node named ${unknown}; see skein node list`)
  const reachable = new Set(linkedMembers(peers).map(({ key }) => key))
  const ask = async ({ key, name }: Peer): Promise<NodeTraffic> => {
    if (key === peers.links.self) return own()
    const failed = (error: string) => ({ node: name, days: [], error })
    if (!reachable.has(key)) return failed('the node is unreachable')
    return peerTrafficCall.ask(peers.tunnels, key, { days }).then(
      (traffic) => ({ ...traffic, node: name }),
      ({ message }: Error) => failed(message),
    )
  }
  return Promise.all(members.filter(({ name }) => nodes?.includes(name) ?? true).map(ask))
}
