import type { ClientFactory } from '../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import { counter, gauge } from '../../../framework/metrics.ts'
import { linkedMembers, type Peers } from '../../../framework/peer-rpc.ts'
import type { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import type { ImageSharing } from '../../../worker/image/sharing/image-sharing.ts'
import type { BlobRequest, ImagePeers } from '../../../worker/image/sharing/peers.ts'
import type { Worker } from '../../../worker/worker-options.ts'
import { serveEdgeNodes } from './edge-serve.ts'
import { runOnEdge } from './edge-task.ts'
import type { imageFlags } from './flags.ts'
import { MeshPeers } from './mesh-peers.ts'
import { blobCall, heartbeatMs, peerTaskCall, queryCall } from './peer-rpc.ts'
import { type ImageTask, imageTaskCall, type TaskResult, taskField } from './rpc.ts'
import { ImageTasks } from './tasks.ts'

interface Needs {
  options: ValueOf<typeof imageFlags>
  assignment: NodeAssignment
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  siteClient: ClientFactory
  attribution: TrafficAttribution
  signal: AbortSignal
  log: Logger
}

interface Gives {
  imagePeers: ImagePeers | undefined
  offerImages: (sharing: ImageSharing) => void
  /** Called once the worker has started. */
  serveImages: (worker: Worker) => void
}

export async function start(node: Needs): Promise<Started<Gives>> {
  const { attribution, signal } = node
  const { bulk } = attribution
  const { links, tunnels } = node.mesh
  const { nodeName } = node.assignment
  const peers = { links, tunnels, members: () => node.cluster.membership.members }
  const bulkTunnels = attribution.tunnels(tunnels, 'images')
  const client = node.siteClient('system:skein:images')
  const listNodes = async () => (await client.resource(nodes).list({ resourceVersion: '0' })).items
  const meshPeers = new MeshPeers(peers, bulkTunnels, listNodes)
  let started: Worker | undefined
  const worker = () => started ?? fail('the container runtime has not started: see skein status')
  let sharing: ImageSharing | undefined
  const shared = () => sharing ?? fail('the node does not share images now')
  const tasks = new ImageTasks({ worker, client, bulk, signal, log: node.log.child('images') })
  let sentBytes = 0

  queryCall.serve(tunnels, async (query) => shared().offer(query))
  async function* send({ digest, offset, isBackground }: BlobRequest, peer: string): AsyncGenerator<Uint8Array> {
    for await (const chunk of shared().store.read(digest, offset)) {
      if (isBackground && !bulk.isInHours && bulk.policy?.isRemotePeer(peer))
        fail('its site is outside its hours for bulk transfers: try later, or use "skein images pull --now"')
      sentBytes += chunk.length
      yield chunk
    }
  }
  blobCall.serveBytes(bulkTunnels, send)
  serveEdgeNodes({
    peers,
    bulkTunnels,
    shared,
    send,
    view: () => node.localApi.registry.view(),
    edgeName: (key) => node.cluster.membership.edge(key)?.name ?? fail('this edge node was removed from the cluster'),
  })
  peerTaskCall.serveBytes(tunnels, (task) => withHeartbeats(tasks.run(taskField(task, ''))))

  return {
    gives: {
      imagePeers: node.options.disablesImageSharing ? undefined : meshPeers,
      offerImages(offered) {
        sharing = offered
      },
      serveImages(running) {
        started = running
      },
    },
    warnings: () => sharing?.warnings ?? [],
    metrics: () => [
      ...meshPeers.metrics,
      counter('skein_images_peer_sent_bytes_total', 'Image bytes sent to other nodes.', sentBytes),
      counter(
        'skein_images_outage_pulls_total',
        'Pulls that the cluster served because the registry was unreachable.',
        sharing?.outagePullCount ?? 0,
      ),
      gauge('skein_images_queued_pulls', "Requested pulls that wait for the site's hours.", tasks.queued.size),
    ],
    admin: [
      handle(imageTaskCall, async ({ task, site, allNodes, node: named = nodeName }, gone) => {
        const names = (await listNodes())
          .filter((one) => allNodes || (site === undefined ? one.metadata!.name === named : siteOf(one) === site))
          .map(({ metadata }) => metadata!.name!)
        if (names.length === 0 && site !== undefined) fail(`no node is in the site ${site}: see kubectl get sites`)
        if (names.length === 0) fail(`there is no node ${named}: see skein node list`)
        const runOn = (name: string) => {
          if (name === nodeName) return tasks.run(task)
          if (peers.members().some((peer) => peer.name === name)) return runOnPeer(peers, name, task)
          return runOnEdge({ ...peers, members: () => node.cluster.membership.nodes }, name, task, gone)
        }
        return { nodes: await Promise.all(names.map(async (name) => ({ node: name, ...(await runOn(name)) }))) }
      }),
    ],
  }
}

function fail(message: string): never {
  throw new AdminRefusal(message)
}

async function runOnPeer(peers: Peers, node: string, task: ImageTask): Promise<TaskResult> {
  try {
    const peer = linkedMembers(peers).find(({ name }) => name === node) ?? fail('the node is offline')
    return await peerTaskCall.ask(peers.tunnels, peer.key, task)
  } catch (error) {
    const isStarting = error instanceof UnknownPurposeError
    return {
      images: [],
      error: isStarting ? 'the node is still starting' : (error as Error).message,
    }
  }
}

async function* withHeartbeats(running: Promise<TaskResult>): AsyncGenerator<Uint8Array> {
  for (let result: TaskResult | undefined; result === undefined;) {
    result = await within(heartbeatMs, running, () => new Error('still running')).catch(() => undefined)
    yield Buffer.from(result ? JSON.stringify(result) : ' ')
  }
}
