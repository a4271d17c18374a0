import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh } from '../../cluster/mesh.ts'
import type { Started } from '../../framework/feature.ts'
import { NetworkLinks } from '../../network/inter-node/network-links.ts'

/** The pod networks' conversation between nodes; there before the first node is linked. */
export async function start({
  mesh,
  log,
}: {
  mesh: Mesh
  log: Logger
}): Promise<Started<{ networkLinks: NetworkLinks }>> {
  return {
    gives: { networkLinks: new NetworkLinks(mesh.links, (key) => mesh.nameOf(key), log.child('network')) },
  }
}
