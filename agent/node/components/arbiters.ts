import { createRouterArbiter, routerArbiter } from '../../../mesh/pair/arbiter.ts'
import { Witnesses } from '../../../mesh/pair/witnesses.ts'
import { logIdentity, type Mesh, type MeshSources } from '../../cluster/mesh.ts'

/** Lets the cluster's log claim a pairing from its arbiter. Call it before the log opens. */
export function connectArbiters(mesh: Mesh, { nodeKey, keyring }: MeshSources): Witnesses {
  const { pair } = mesh.consensus
  const { cluster, generation, lineage } = logIdentity(nodeKey, keyring)
  const witnesses = new Witnesses(nodeKey.seed, [cluster, generation, lineage].join())
  const router = createRouterArbiter((partner, contactMs) => mesh.hasOutlived(mesh.nameOf(partner) ?? '', contactMs))
  pair.named = (name) => (name === routerArbiter ? router : witnesses.named(name))
  mesh.checksums.hasDiverged = (peer) => pair.divergence(peer) !== undefined
  return witnesses
}
