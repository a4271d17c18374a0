import type { MetricSample } from '../../../api/server/metrics.ts'
import { gauge } from '../../framework/metrics.ts'
import { type Avoidance, avoidanceReasons, type Surroundings } from '../../network/address/endpoint-selection.ts'

interface AvoidedNode {
  node: string
  reason: Avoidance['reason']
}

declare module '../../framework/status.ts' {
  interface NodeStatus {
    /** The nodes whose endpoints this node's Services skip while others remain. */
    avoidedNodes?: AvoidedNode[]
  }
}

export const avoidedNodesOf = ({ avoided }: Surroundings): AvoidedNode[] =>
  [...avoided.keys()].sort().map((node) => ({ node, reason: avoided.get(node)!.reason }))

export function avoidedNodeMetrics({ avoided }: Surroundings): MetricSample[] {
  return avoidanceReasons.map((reason) => {
    const count = [...avoided.values()].filter((avoidance) => avoidance.reason === reason).length
    return gauge('skein_service_avoided_nodes', 'Nodes whose endpoints Services skip as unreachable.', count, {
      reason,
    })
  })
}
