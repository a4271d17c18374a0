import type { ClientFactory } from '../../../../api/client/site-switch.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import type { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import type { ImagePeers } from '../../../worker/image/sharing/peers.ts'
import type { imageFlags } from './flags.ts'
import { MeshPeers } from './mesh-peers.ts'
import { edgeCalls, type Holders } from './peer-rpc.ts'

interface Needs {
  options: ValueOf<typeof imageFlags>
  mesh: NodeMesh & { uplink: { peer: PeerKey | undefined } }
  cluster: ClusterView
  siteClient: ClientFactory
  attribution: TrafficAttribution
}

/** The full peers, as an edge node's sources of images. */
class FullPeers extends MeshPeers {
  protected override readonly calls = edgeCalls
  readonly #mesh: Needs['mesh']

  constructor({ mesh, cluster, siteClient, attribution }: Needs) {
    const { links, tunnels } = mesh
    const members = () => cluster.membership.nodes.filter(({ key, role }) => role === 'peer' || key === links.self)
    const stored = siteClient('system:skein:images').resource(nodes)
    super(
      { links, tunnels, members },
      attribution.tunnels(tunnels, 'images'),
      async () => (await stored.list({ resourceVersion: '0' })).items,
    )
    this.#mesh = mesh
  }

  /** Asks the uplink, because an edge node is not sent the image lists of other Nodes. */
  override async remoteHolders(name: string): Promise<Holders> {
    const { tunnels, uplink } = this.#mesh
    const none = { nodes: [], version: '' }
    // If the uplink refuses, the pull fails with the registry's error and is repeated.
    return uplink.peer === undefined ? none : edgeCalls.holders.ask(tunnels, uplink.peer, { name }).catch(() => none)
  }
}

export async function start(node: Needs): Promise<Started<{ imagePeers: ImagePeers | undefined }>> {
  const peers = new FullPeers(node)
  return { gives: { imagePeers: node.options.disablesImageSharing ? undefined : peers }, metrics: () => peers.metrics }
}
