import type { LocalApi } from '../../../../api/local/local-api.ts'
import { ApiError } from '../../../../api/object/api-error.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import type { NodePodStreams } from '../../../cluster/pod-stream/node-pod-streams.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { type RawCounters, rawCountersEndpoint } from '../../../worker/stats/raw-counters.ts'
import { serveUsage } from './api.ts'
import { ClusterUsage } from './cluster-usage.ts'
import { seriesCall } from './peer-rpc.ts'
import { type Recorder, startRecorder } from './recorder.ts'
import { usageCall } from './rpc.ts'

interface QueryNeeds extends ComponentSources {
  mesh: NodeMesh
  cluster: ClusterView
  localApi: LocalApi
}

interface Gives {
  useRecorder(recorder: Recorder): void
}

/** Serves the usage of all nodes. */
export async function start({
  mesh: { links, tunnels },
  cluster,
  localApi,
  assignment,
}: QueryNeeds): Promise<Started<Gives>> {
  let own: Recorder | undefined
  const peers = { links, tunnels, members: () => cluster.membership.nodes }
  const usage = new ClusterUsage(peers, localApi.registry, async (request) => own?.seriesOf(request))
  serveUsage(usage)
  const query = handle(usageCall, ({ node = assignment.nodeName, namespace }) =>
    (namespace === undefined
      ? usage.ofNode(node)
      : usage.ofNamespace(namespace).then((found) => ({ ...found, namespace }))
    ).catch((error) => {
      throw error instanceof ApiError ? new AdminRefusal(error.message) : error
    }),
  )
  return {
    gives: {
      useRecorder(recorder) {
        own = recorder
      },
    },
    admin: [query],
  }
}

interface RecorderNeeds extends ComponentSources, Partial<Gives> {
  mesh: NodeMesh
  podStreams: NodePodStreams
}

/** Records the usage of this node. */
export async function startRecording({
  mesh,
  podStreams,
  assignment,
  directory,
  useRecorder,
  log,
}: RecorderNeeds): Promise<Started> {
  const read = async () =>
    (await new Response(await podStreams.nodePage(assignment.nodeName, rawCountersEndpoint)).json()) as RawCounters[]
  const recorder = await startRecorder(directory.usage, read, mesh.clock, log.child('usage'))
  seriesCall.serve(mesh.tunnels, recorder.seriesOf)
  useRecorder?.(recorder)
  return { stop: recorder.stop }
}
