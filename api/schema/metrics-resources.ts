/** The resource metrics kinds. They are computed from the nodes' measurements and not stored. */
import type { ResourceRef } from '../object/resource-ref.ts'
import type { NodeMetrics, PodMetrics } from './generated/types/metrics-v1beta1.ts'

const group = 'metrics.k8s.io'
const version = 'v1beta1'

export const nodemetrics: ResourceRef<NodeMetrics> = {
  group,
  version,
  resource: 'nodes',
  kind: 'NodeMetrics',
  namespaced: false,
}

export const podmetrics: ResourceRef<PodMetrics> = {
  group,
  version,
  resource: 'pods',
  kind: 'PodMetrics',
  namespaced: true,
}
