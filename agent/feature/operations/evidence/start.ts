import type { LocalApi } from '../../../../api/local/local-api.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { objectKey, parseKey } from '../../../../api/resource/cache/key.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import type { Peer } from '../../../framework/peer-rpc.ts'
import { encryptionOf } from '../../../worker/host/fscrypt.ts'
import { lastLogLines } from '../../../worker/log/termination-message.ts'
import type { WorkerOptions } from '../../../worker/worker-options.ts'
import type { HungAgent } from '../../sites/fencing/index.ts'
import { watchAgent } from './agent-watch.ts'
import { EvidenceExchange, type FindEvidence } from './exchange.ts'
import { holdersOf } from './holders.ts'
import { EvidenceStore } from './store.ts'

interface Needs {
  mesh: NodeMesh
  cluster: ClusterView
  /** Absent on an edge node. */
  localApi?: LocalApi
  hungAgent?: HungAgent
  assignment: NodeAssignment
  directory: DataDirectory
  signal: AbortSignal
  log: Logger
}

interface Gives extends Pick<WorkerOptions, 'containerCrashed'> {
  findEvidence: FindEvidence
}

export async function start(node: Needs): Promise<Started<Gives>> {
  const { mesh, cluster, localApi, assignment, directory, signal, log } = node
  const { links, tunnels } = mesh
  const nowMs = (): number => mesh.clock.nowMs()
  const store = new EvidenceStore(directory.evidence, encryptionOf(directory.worker).keyId !== undefined)
  await store.load()
  const exchange = new EvidenceExchange({
    nodeName: assignment.nodeName,
    peers: { links, tunnels, members: () => cluster.membership.nodes },
    store,
    isEdge: (key) => (key === links.self ? !localApi : links.roleOf(key) !== 'peer'),
    holdersOf: (name) =>
      localApi ? holdersOf(name, cluster.membership.members, (other) => siteOfNode(localApi, other)) : uplinks(node),
    nowMs,
    log: log.child('evidence'),
  })
  const unwatch = links.onChange(() => exchange.linksChanged())
  const finishRun = await watchAgent(directory.agentRun, exchange, nowMs, signal, node.hungAgent)
  return {
    gives: {
      findEvidence: exchange.find,
      containerCrashed({ metadata }, { id, name, exitCode, reason, finishedAtMs, logPath }) {
        const podUid = metadata!.uid!
        const owner = metadata!.ownerReferences?.find(({ controller }) => controller)?.uid ?? podUid
        const container = { namespace: metadata!.namespace!, owner, podUid, name, exitCode }
        const cause = reason === 'OOMKilled' ? 'oom' : 'crashed'
        const atMs = finishedAtMs - (mesh.skewMs ?? 0)
        void exchange.record({ id, cause, atMs, container }, () => lastLogLines(logPath))
      },
    },
    async stop() {
      await finishRun()
      unwatch()
      // A call to an unreachable holder ends when the mesh stops.
      void exchange.sender.stop()
    },
  }
}

function siteOfNode({ registry }: LocalApi, name: string): string | undefined {
  const key = objectKey({ group: '', resource: 'nodes' }, '', name)
  return siteOf(registry.cache.of(parseKey(key)!.prefix).get(key)?.object)
}

/** An edge node does not know the sites. It uses a link that is open anyway, and that peer chooses the holder. */
function uplinks({ mesh, cluster }: Needs): Peer[] {
  return mesh.links
    .status()
    .filter(({ isIdle }) => !isIdle)
    .sort((a, b) => Number(b.isLocal ?? false) - Number(a.isLocal ?? false))
    .flatMap(({ peer }) => cluster.membership.node(peer) ?? [])
}
