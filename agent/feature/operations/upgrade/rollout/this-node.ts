import type { createInformer } from '../../../../../api/client/reflector.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { NodeMesh } from '../../../../../mesh/node/index.ts'
import type { ClusterView } from '../../../../cluster/cluster.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { release } from '../../../../framework/release.ts'
import type { TrafficAttribution } from '../../../../framework/traffic-attribution.ts'
import { volumeRollbackObstacle } from '../../../data/volumes/light-index.ts'
import { fileCall } from '../model/peer-rpc.ts'
import { runningExecutable } from '../switch/executables.ts'
import { installedExecutable, RestartRequested, restart } from '../switch/process.ts'
import type { Context } from './context.ts'
import type { UpgraderOptions } from './upgrader.ts'

export interface ThisNode {
  directory: DataDirectory
  mesh: NodeMesh
  cluster: ClusterView
  attribution: TrafficAttribution
  signal: AbortSignal
  ended(error: Error): void
  assertRestartable?(): void
}

/** The options that are the same for a full peer and an edge node. */
export function upgraderOptionsOf(node: ThisNode): Omit<UpgraderOptions, keyof Context | 'holdLevel'> {
  const { mesh, cluster, attribution } = node
  const tunnels = attribution.tunnels(mesh.tunnels, 'images')
  const keyOf = (name: string) => cluster.membership.nodeNamed(name)?.key ?? ''
  return {
    folder: node.directory.upgrade,
    release,
    installed: installedExecutable,
    running: runningExecutable,
    signal: node.signal,
    assertRestartable: node.assertRestartable,
    rollbackObstacle: () => volumeRollbackObstacle(node.directory.volumeImages),
    runTransfer: attribution.transfers('images'),
    askPeer: (name) => (request) => fileCall.askBytes(tunnels, keyOf(name), request),
    async mayDownload(source) {
      const { policy } = attribution.bulk
      if (!policy || policy.isInHours()) return true
      if ('peer' in source) return !policy.isRemotePeer(keyOf(source.peer))
      return !(await policy.isRemoteHost(new URL(source.url).hostname))
    },
    restart: () => stopForTrial(node),
  }
}

export function stopForTrial(node: Pick<ThisNode, 'ended'>): void {
  node.ended(new RestartRequested())
  // systemd's stop timeout does not apply to this stop.
  setTimeout(restart, 60_000)
}

/** An edge node's copy of the state. */
export function viewOf(informers: ReadonlyMap<ResourceRef, ReturnType<typeof createInformer>>): Context['view'] {
  return {
    list: (ref) => informers.get(ref)?.list() ?? [],
    get(ref, namespace, name) {
      const object = informers.get(ref)?.get(namespace ? `${namespace}/${name}` : name)
      return object && { object }
    },
  }
}
