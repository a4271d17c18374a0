import { dirname } from 'node:path'
import { type ClientFactory, SiteSwitch } from '../../../../../api/client/site-switch.ts'
import { openRemoteApi } from '../../../../../api/remote/remote-api.ts'
import type { Replica } from '../../../../../api/remote/replica.ts'
import { createPrivateDirectory } from '../../../../../mesh/identity/private-file.ts'
import { countedClient } from '../../../../framework/client-metrics.ts'
import type { Started } from '../../../../framework/feature.ts'
import { purposes } from '../protocol/messages.ts'
import { edgeCacheOutdated } from '../protocol/warnings.ts'
import type { EdgeMesh, EdgeMeshSources } from './edge-mesh.ts'

interface Gives {
  apiReplica: Replica
  siteClient: ClientFactory
  siteSwitch: SiteSwitch
  routingSwitch: SiteSwitch
}

/** The API for this node's components, through its uplink. The switches never switch: an edge node joins no branch. */
export async function start({
  mesh,
  assignment,
  directory,
  log,
}: EdgeMeshSources & { mesh: EdgeMesh }): Promise<Started<Gives>> {
  const { uplink, tunnels, clock } = mesh
  await createPrivateDirectory(dirname(directory.apiCache))
  const api = await openRemoteApi({
    nodeName: assignment.nodeName,
    peers: () => (uplink.peer === undefined ? [] : [uplink.peer]),
    connect: (peer) => tunnels.open(peer, { purpose: purposes.nodeApi }),
    cachePath: directory.apiCache,
    clock,
    log: log.child('api'),
  })
  const unwatch = uplink.onChange(() => api.wake())
  const siteSwitch = new SiteSwitch((user) => countedClient(api.client, user))
  return {
    gives: { apiReplica: api.replica, siteClient: siteSwitch.client, siteSwitch, routingSwitch: siteSwitch },
    warnings: () => (api.cacheProblem === undefined ? [] : [edgeCacheOutdated(api.cacheProblem)]),
    async stop() {
      unwatch()
      await api.stop()
    },
  }
}
