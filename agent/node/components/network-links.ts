import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh } from '../../cluster/mesh.ts'
import type { Started } from '../../framework/feature.ts'
import { NetworkLinks } from '../../network/inter-node/network-links.ts'

/** Opens the channel over which the nodes' pod networks exchange messages. It must exist before the first link. */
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
