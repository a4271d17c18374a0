import { dynamicResources } from './dynamic-resources.ts'
import type { Filter } from './filter.ts'
import { interPodAffinity } from './inter-pod-affinity.ts'
import { nodeAffinity, nodeFence, nodeName, nodeShutdown, nodeUnschedulable, taintToleration } from './node.ts'
import { nodePorts } from './node-ports.ts'
import { nodeResourcesFit } from './node-resources.ts'
import { volumePrimary, volumeRoom, volumeShare } from './replicated-volume.ts'
import { podTopologySpread } from './topology-spread.ts'
import { volumeBinding, volumeRestrictions, volumeZone } from './volume.ts'
import { nodeVolumeLimits } from './volume-limits.ts'

/** In the order of upstream's default profile: pkg/scheduler/apis/config/v1/default_plugins.go. `nodeFence`, `volumePrimary`, `volumeShare` and `volumeRoom` are Skein's. */
export const defaultFilters: readonly Filter[] = [
  nodeUnschedulable,
  nodeShutdown,
  nodeName,
  taintToleration,
  nodeAffinity,
  nodeFence,
  nodePorts,
  nodeResourcesFit,
  volumeRestrictions,
  nodeVolumeLimits,
  volumeBinding,
  volumeZone,
  volumePrimary,
  volumeShare,
  volumeRoom,
  podTopologySpread,
  interPodAffinity,
  dynamicResources,
]
