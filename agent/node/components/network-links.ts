import type { Logger } from '../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../mesh/node/index.ts'
import type { Started } from '../../framework/feature.ts'
import type { TrafficAttribution } from '../../framework/traffic-attribution.ts'
import { NetworkLinks } from '../../network/inter-node/network-links.ts'

/** Opens the channel over which the nodes' pod networks exchange messages. It must exist before the first link. */
export async function start({
  mesh,
  attribution,
  log,
}: {
  mesh: NodeMesh
  attribution: TrafficAttribution
  log: Logger
}): Promise<Started<{ networkLinks: NetworkLinks }>> {
  const links = attribution.links(mesh.links, 'pods')
  return {
    gives: { networkLinks: new NetworkLinks(links, (key) => mesh.nameOf(key), log.child('network')) },
  }
}
