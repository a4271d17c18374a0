import { MemoryLinkNetwork } from '../../../mesh/link/test/memory-links.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { openTunnels } from '../../../mesh/tunnel/open-tunnels.ts'
import type { Peers } from '../peer-rpc.ts'

/** Nodes s1, s2, ... that are linked in memory; a node's key is its name. */
export function linkedPeers(count: number, joinedMs: number): { network: MemoryLinkNetwork; all: Peers[] } {
  const members = Array.from({ length: count }, (_, number) => ({
    key: `s${number + 1}`,
    name: `s${number + 1}`,
    number,
    joinedMs,
  }))
  const network = new MemoryLinkNetwork()
  const all = members.map(({ key }) => {
    const links = network.join(key)
    return { links, tunnels: openTunnels(links, silentLogger), members: () => members }
  })
  for (const { links } of all) links.setPeers(new Map(members.map(({ key }) => [key, { udp: [], webSocket: [] }])))
  return { network, all }
}
