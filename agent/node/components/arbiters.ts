import type { Mesh } from '../../../mesh/node/index.ts'
import { logIdentity } from '../../../mesh/node/log-identity.ts'
import { createRouterArbiter, routerArbiter } from '../../../mesh/pair/arbiter.ts'
import { Witnesses } from '../../../mesh/pair/witnesses.ts'
import type { MeshSources } from '../../cluster/mesh.ts'
import type { NeighbourWatch } from '../../feature/sites/failover/index.ts'

/** The arbiters from which the cluster's log can claim a pairing. */
export function createArbiters(
  { nodeKey, keyring }: MeshSources,
  watch: NeighbourWatch,
  nameOf: Mesh['nameOf'],
): Pick<MeshSources, 'arbiterNamed'> & { witnesses: Witnesses } {
  const { cluster, generation, lineage } = logIdentity(nodeKey, keyring)
  const witnesses = new Witnesses(nodeKey.seed, [cluster, generation, lineage].join())
  const router = createRouterArbiter((partner, contactMs) =>
    watch.hasOutlived(nameOf(partner) ?? '', contactMs, performance.now()),
  )
  return { witnesses, arbiterNamed: (name) => (name === routerArbiter ? router : witnesses.named(name)) }
}
