import type { HeardNodes } from '../../controller-runtime/context.ts'

/** What the mesh knows, by the nodes' keys. */
interface Sources {
  roster: { nodeNamed(name: string): { key: string; role: string } | undefined }
  consensus: { aliveMs(key: string): number | undefined }
  edgesAlive(): ReadonlyMap<string, number>
}

/** On the leader: when each node was last heard. The controllers ask about one node at a time, so no list of all is built. */
export function heardNodes(mesh: Sources): HeardNodes {
  let edges: ReadonlyMap<string, number> | undefined
  return {
    get(name) {
      const node = mesh.roster.nodeNamed(name)
      if (node?.role !== 'edge') return node && mesh.consensus.aliveMs(node.key)
      edges ??= mesh.edgesAlive()
      return edges.get(node.key)
    },
  }
}
