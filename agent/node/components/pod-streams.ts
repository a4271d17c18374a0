import type { Logger } from '../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../mesh/node/index.ts'
import { clusterAddresses } from '../../cluster/assignment/cluster-addresses.ts'
import type { NodeAssignment } from '../../cluster/assignment/node-assignment.ts'
import { NodePodStreams } from '../../cluster/pod-stream/node-pod-streams.ts'
import type { Started } from '../../framework/feature.ts'
import type { TrafficAttribution } from '../../framework/traffic-attribution.ts'
import type { NodeLimits } from '../../worker/node/flags.ts'

interface Needs {
  options: { worker: { limits: NodeLimits } }
  mesh: NodeMesh
  attribution: TrafficAttribution
  assignment: NodeAssignment
  log: Logger
}

/** Provides logs, exec, attach and port-forward for pods on any node. Local pods need the runtime to have started. */
export async function start({
  options,
  mesh,
  attribution,
  assignment,
  log,
}: Needs): Promise<Started<{ podStreams: NodePodStreams }>> {
  const podStreams = new NodePodStreams(assignment.nodeName, kubeletConfiguration(assignment, options.worker.limits))
  podStreams.join(
    attribution.tunnels(mesh.tunnels, 'pods'),
    (name) => mesh.roster.nodeNamed(name)?.key,
    log.child('streams'),
  )
  return { gives: { podStreams } }
}

/** The fields of a KubeletConfiguration that apply to Skein, for tools that read `configz`. */
function kubeletConfiguration(assignment: NodeAssignment, { maxPods, maxLogBytes, maxLogFiles }: NodeLimits): object {
  return {
    kind: 'KubeletConfiguration',
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    clusterDomain: assignment.clusterDomain,
    clusterDNS: [clusterAddresses(assignment, assignment.nodeNumber).dns],
    maxPods,
    containerLogMaxSize: `${maxLogBytes / 2 ** 20}Mi`,
    containerLogMaxFiles: maxLogFiles,
  }
}
