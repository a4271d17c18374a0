import { X509Certificate } from 'node:crypto'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { formatMetrics, type MetricSample } from '../../../../api/resource/metrics.ts'
import type { ApiMonitoring } from '../../../../api/server/monitoring/monitoring.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import type { NodePodStreams } from '../../../cluster/pod-stream/node-pod-streams.ts'
import { queueMetrics } from '../../../control/controller-runtime/queue-metrics.ts'
import { schedulerMetrics } from '../../../control/scheduler/metrics.ts'
import { type AdminHandler, handle } from '../../../framework/admin-rpc.ts'
import { clientMetrics } from '../../../framework/client-metrics.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { release } from '../../../framework/release.ts'
import type { OverlayAddress } from '../../../network/overlay-address.ts'
import type { AgentPorts } from '../../../network/ownership/agent-ports.ts'
import { proxyMetrics } from '../../../network/services/metrics.ts'
import { diskMetrics, processMetrics } from './process-metrics.ts'
import { monitoringSetupCall } from './rpc.ts'

interface Needs extends ComponentSources {
  liveKeyring: LiveKeyring
  mesh: Mesh
  localApi: LocalApi
  podStreams: NodePodStreams
  apiMonitoring: ApiMonitoring
  overlayAddress: OverlayAddress
  ownPorts: AgentPorts
}

const text = (...metrics: MetricSample[][]) => formatMetrics([...metrics.flat(), ...processMetrics()])
const buildInfo = () =>
  gauge('skein_build_info', 'The release of this node.', 1, { version: release.version, commit: release.commit })

/**
 * Serves a metrics endpoint for each Kubernetes component that this node replaces, on the kubelet's port and through
 * the API.
 */
export async function start(node: Needs): Promise<Started> {
  const { podStreams, apiMonitoring, addresses, assignment, ownPorts, log } = node
  podStreams.offer({
    metrics: async (ofWorker) => (await ofWorker()) + text(clientMetrics('kubelet')),
    'metrics/apiserver': () => apiMonitoring.text(),
    'metrics/scheduler': () => text(schedulerMetrics(), clientMetrics('scheduler')),
    'metrics/controller-manager': () => text(queueMetrics(), clientMetrics('controller-manager')),
    'metrics/proxy': () => text(proxyMetrics()),
  })
  const metrics = () => [...nodeMetrics(node), ...clientMetrics('apiserver'), ...processMetrics()]
  if (ownPorts.kubelet === undefined) {
    log.warn("another program uses the kubelet port 10250: this node's metrics are served only through the API")
    return { metrics, admin: adminOf(node) }
  }
  const address = { host: addresses.node, port: ownPorts.kubelet, nodeName: assignment.nodeName }
  let port: ReturnType<ApiMonitoring['openKubeletPort']> | undefined
  await node.overlayAddress.whenAssigned(() => {
    port = apiMonitoring.openKubeletPort(address)
  })
  return { metrics, admin: adminOf(node), stop: async () => port?.stop() }
}

/** An edge node runs no control plane, so those endpoints are empty. Its own metrics are served with the kubelet's. */
export async function startOnEdge({
  podStreams,
  running,
  directory,
}: Pick<Needs, 'podStreams' | 'directory'> & { running: RunningNode }): Promise<Started> {
  podStreams.offer({
    async metrics(ofWorker) {
      await running.refreshMetrics()
      return (await ofWorker()) + text(clientMetrics('kubelet'), [...running.metrics()])
    },
    'metrics/apiserver': () => '',
    'metrics/scheduler': () => '',
    'metrics/controller-manager': () => '',
    'metrics/proxy': () => text(proxyMetrics()),
  })
  return { metrics: () => [buildInfo(), ...diskMetrics(directory.root)] }
}

/** Serves the facts about the cluster that `skein monitoring` needs. */
function adminOf({ assignment, localApi }: Needs): AdminHandler[] {
  return [
    handle(monitoringSetupCall, async ({ namespace }) => {
      const { operatedPrometheus } = await import('./installed.ts')
      const operated = await operatedPrometheus(localApi.client('system:apiserver'), namespace)
      return { cluster: assignment.clusterName, operated, acceptsMetricsPermission: true as const }
    }),
  ]
}

/** The metrics that the alert rules need and that no other component exports. */
function nodeMetrics({ directory, liveKeyring, apiMonitoring, mesh: { links, consensus } }: Needs): MetricSample[] {
  const linked = links.status().flatMap(({ peer, state }) => (state === 'connected' ? [peer] : []))
  const answering = consensus.status.configuration.voters.filter((key) => key === links.self || linked.includes(key))
  const end = (certificate: string, endMs: number) =>
    gauge('skein_certificate_expiration_timestamp_seconds', 'Expiry time of a certificate.', endMs / 1000, {
      certificate,
    })
  return [
    buildInfo(),
    gauge('skein_raft_voters_answering', 'Voters that this node is connected to, including itself.', answering.length),
    end('api', apiMonitoring.certificateEndMs),
    end('authority', Date.parse(new X509Certificate(liveKeyring.current.authority.certificatePem).validTo)),
    ...diskMetrics(directory.root),
  ]
}
