import type { PeerKey } from '../../mesh/link/links.ts'
import { type MeshSources, openMesh } from './mesh.ts'

/** Long enough to establish a link to a running node, even over the internet. */
const patienceMs = 10_000

/**
 * Returns the reachable voters, including this node, before this node opens its log. Waits until a quorum is reachable,
 * for at most ten seconds.
 */
export async function reachableVoters(sources: MeshSources, voters: readonly PeerKey[]): Promise<PeerKey[]> {
  const mesh = await openMesh(sources, () => {})
  const { links, remembered } = mesh
  try {
    const answering = () => {
      const linked = links.status().flatMap(({ peer, state }) => (state === 'connected' ? [peer] : []))
      return voters.filter((key) => key === links.self || linked.includes(key))
    }
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, patienceMs)
      const look = () => {
        if (answering().length <= voters.length / 2) return
        clearTimeout(timer)
        resolve()
      }
      links.onChange(look)
      const nowhere = { udp: [], webSocket: [] }
      mesh.setPeers(new Map(voters.map((key) => [key, remembered.peers.get(key) ?? nowhere])))
      look()
    })
    return answering()
  } finally {
    await mesh.stop()
  }
}
