import { createRouterArbiter, routerArbiter } from '../../../mesh/pair/arbiter.ts'
import { Witnesses } from '../../../mesh/pair/witnesses.ts'
import { logIdentity, type Mesh, type MeshSources } from '../../cluster/mesh.ts'
import type { NeighbourWatch } from '../../feature/sites/failover/index.ts'

/** Lets the cluster's log claim a pairing from its arbiter. Call it before the log opens. */
export function connectArbiters(mesh: Mesh, { nodeKey, keyring }: MeshSources, watch: NeighbourWatch): Witnesses {
  const { pair } = mesh.consensus
  const { cluster, generation, lineage } = logIdentity(nodeKey, keyring)
  const witnesses = new Witnesses(nodeKey.seed, [cluster, generation, lineage].join())
  const router = createRouterArbiter((partner, contactMs) =>
    watch.hasOutlived(mesh.nameOf(partner) ?? '', contactMs, performance.now()),
  )
  pair.named = (name) => (name === routerArbiter ? router : witnesses.named(name))
  mesh.checksums.hasDiverged = (peer) => pair.divergence(peer) !== undefined
  return witnesses
}
