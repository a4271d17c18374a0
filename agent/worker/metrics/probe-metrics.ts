/** Metrics of container probe results. Upstream: pkg/kubelet/prober. */
import { Counter, type MetricSample } from '../../../api/resource/metrics.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { PodWorkerState } from '../model/state.ts'

interface Probed {
  pod: Pod
  memory: PodWorkerState
}

/** Counters outlive a restarted container, and are dropped with the pod. */
const counters = new WeakMap<PodWorkerState, Counter>()

const resultLabels = { success: 'successful', failure: 'failed', unknown: 'unknown' }

/** @param type `Liveness`, `Readiness` or `Startup` */
export function countProbe(
  { pod, memory }: Probed,
  container: string,
  type: string,
  outcome: keyof typeof resultLabels,
): void {
  const counter = counters.get(memory) ?? new Counter('prober_probe_total', 'Probes of a container, by their result.')
  counters.set(memory, counter)
  const { namespace = '', name = '', uid = '' } = pod.metadata!
  const result = resultLabels[outcome]
  counter.add({ container, namespace, pod: name, pod_uid: uid, probe_type: type, result })
}

export const probeMetrics = (pods: readonly Probed[]): MetricSample[] =>
  pods.flatMap(({ memory }) => counters.get(memory)?.samples() ?? [])
