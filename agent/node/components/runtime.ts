import type { SiteSwitch } from '../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../api/local/local-api.ts'
import type { Role } from '../../../mesh/link/links.ts'
import type { NodeMesh } from '../../../mesh/node/index.ts'
import type { ClusterView } from '../../cluster/cluster.ts'
import { type ComponentSources, workerOptions } from '../../cluster/component-options.ts'
import { MeshAddresses } from '../../cluster/mesh-addresses.ts'
import type { NodePodStreams } from '../../cluster/pod-stream/node-pod-streams.ts'
import { isEligibleNode } from '../../control/object/eligible-node.ts'
import type { RunningNode, Started } from '../../framework/feature.ts'
import { gauge } from '../../framework/metrics.ts'
import type { PodGates } from '../../framework/state/pod-gates.ts'
import type { TrafficAttribution } from '../../framework/traffic-attribution.ts'
import type { NetworkAccess } from '../../network/network-access.ts'
import { lanAddress } from '../../network/ownership/host-facts.ts'
import type { SecondaryState } from '../../network/pod-network/secondary-family.ts'
import type { ReplicatedUsers } from '../../worker/replicated-users.ts'
import { controllerWarnings, readCgroupControllerInfo } from '../../worker/runtime/cgroup-controllers.ts'
import type { VolumeUsers } from '../../worker/volume-users.ts'
import type { Worker, WorkerOptions } from '../../worker/worker.ts'
import { storageMetrics } from '../metrics/storage.ts'

interface Needs extends ComponentSources {
  role: Role
  running: RunningNode
  cluster: ClusterView
  mesh: NodeMesh
  attribution: TrafficAttribution
  siteSwitch: SiteSwitch
  /** Absent on an edge node. */
  localApi?: LocalApi
  podGates?: PodGates
  podStreams: NodePodStreams
  signal: AbortSignal
  imagePeers?: WorkerOptions['imagePeers']
  offerImages?: WorkerOptions['offerImages']
  preparePull: WorkerOptions['preparePull']
  hasRewrites: WorkerOptions['hasRewrites']
  serveImages?: (worker: Worker) => void
  serveLogs?: (listFiles: Worker['listLogFiles']) => void
  networkAccess?: NetworkAccess
  secondaryFamily: SecondaryState
  podStatus?: WorkerOptions['podStatus']
  containerCrashed?: WorkerOptions['containerCrashed']
  policiesStand?: WorkerOptions['policiesStand']
}

/** The worker, which runs this node's pods. */
export async function start(
  node: Needs,
): Promise<Started<{ volumeUsers: VolumeUsers; replicatedUsers: ReplicatedUsers }>> {
  // The worker's runtime clients are slow to load, so they are imported after the API has started.
  const { startWorker } = await import('../../worker/worker.ts')
  const { workerAdmin } = await import('../../worker/admin.ts')
  const { trashAdmin } = await import('../../worker/volume/local-path/trash-admin.ts')
  const { nodeName } = node.assignment
  const client = node.siteSwitch.client(`system:node:${nodeName}`)
  const { mesh } = node
  const { hostIp, nodeIps } = node.options
  const { has: isOverlay } = new MeshAddresses(node.assignment)
  const lan = () => lanAddress(isOverlay, nodeIps, undefined, node.ranges.families[0]!.family)
  const worker = await startWorker({
    ...workerOptions({ ...node, clock: mesh.clock }),
    client,
    isEdge: node.role === 'edge',
    nodeKey: mesh.links.self,
    isEligibleNode,
    lanAddress: hostIp === 'lan' ? lan : undefined,
    fallbackExternalIp: hostIp === 'auto' && node.role !== 'edge' ? lan : undefined,
    branch: node.siteSwitch,
    podGates: node.podGates,
    clockSkewMs: () => mesh.skewMs,
    // A node with a stopped store cannot mark itself as not ready. It stops its heartbeat, so the leader does.
    // A node on a branch sends none either, so that main treats it as cut off until it has merged.
    live: () => node.cluster.store?.failure === undefined && !node.siteSwitch.isOnBranch && mesh.live(),
    isRenewalPaused: () =>
      !node.siteSwitch.isOnBranch && node.localApi?.registry.cache.leases.isPausedFor(nodeName) === true,
    failures: () => node.running.warnings.failures(),
    pageOfNode: (nodeName, path) => node.podStreams.nodePage(nodeName, path),
    signal: node.signal,
    runPull: node.attribution.transfers('images'),
    bulk: node.attribution.bulk,
    preparePull: node.preparePull,
    hasRewrites: node.hasRewrites,
    offerImages: node.offerImages,
    imagePeers: node.imagePeers,
    secondary: () => node.secondaryFamily.active,
    podStatus: node.podStatus,
    departure: async () => (await import('../shutdown/departure.ts')).departureOf(node),
    containerCrashed: node.containerCrashed,
    policiesStand: node.policiesStand,
  })
  node.serveImages?.(worker)
  node.serveLogs?.(worker.listLogFiles)
  node.podStreams.connect(worker.podStreams)
  const ofCgroups = controllerWarnings(readCgroupControllerInfo())
  return {
    gives: { volumeUsers: worker.volumeUsers, replicatedUsers: worker.replicatedUsers },
    stop: () => worker.stop(),
    status: async () => ({ pulls: await worker.pulls() }),
    warnings: () => [...ofCgroups, ...worker.warnings],
    admin: [...workerAdmin(worker, nodeName), ...trashAdmin(client, nodeName, worker.trash)],
    metrics: () => [
      ...storageMetrics(worker),
      gauge(
        'skein_images_prefetch_missing',
        "Images of the neighbours' pods that this node has not pulled yet.",
        worker.prefetcher.missingCount,
      ),
    ],
  }
}
