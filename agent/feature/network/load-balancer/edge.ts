import { EventRecorder } from '../../../../api/client/event/event-recorder.ts'
import type { SiteSwitch } from '../../../../api/client/site-switch.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import type { Started } from '../../../framework/feature.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { packedNft } from '../../../network/nftables/nft-program.ts'
import { AnnouncedAddresses } from './announce/announced-addresses.ts'
import { commonKeyOf } from './announce/bid-keys.ts'
import { ResponderFiles } from './responder/files.ts'

interface Needs extends ComponentSources {
  roster: { clusterKey: string }
  mesh: NodeMesh
  routingSwitch: SiteSwitch
  networkAccess: NetworkAccess
}

/** Announces the pool addresses for which no full peer on the local network bids. */
export async function start(node: Needs): Promise<Started> {
  const log = node.log.child('addresses')
  const client = node.routingSwitch.client('system:skein-addresses')
  const events = new EventRecorder(client, node.mesh.clock, log)
  const key = commonKeyOf(node.roster.clusterKey)
  const addresses = new AnnouncedAddresses({
    client,
    events,
    log,
    access: node.networkAccess,
    nodeName: node.assignment.nodeName,
    files: ResponderFiles.of(node.directory),
    connectionsPath: node.directory.connections,
    nft: node.payload && packedNft(node.payload),
    keys: () => [key],
    commonKey: key,
    isFallback: true,
  })
  await addresses.start()
  return {
    stop() {
      void events.stop()
      return addresses.stop()
    },
    warnings: () => addresses.announcer?.warnings ?? [],
  }
}
