import { preferredDevices } from './dynamic-resources.ts'
import { failoverSite } from './failover-site.ts'
import { imageLocality } from './image-locality.ts'
import { preferredPodAffinity } from './inter-pod-affinity.ts'
import { preferredNodeAffinity, softTaints } from './node.ts'
import { protectedVolumes, volumeSpace } from './protected-volumes.ts'
import { balancedAllocation, leastAllocated } from './resources.ts'
import type { Score } from './score.ts'
import { softTopologySpread } from './topology-spread.ts'

/** Upstream's default profile (pkg/scheduler/apis/config/v1/default_plugins.go), and Skein's own last three. */
export const defaultScores: readonly Score[] = [
  softTaints,
  preferredNodeAffinity,
  leastAllocated,
  softTopologySpread,
  preferredPodAffinity,
  balancedAllocation,
  imageLocality,
  preferredDevices,
  failoverSite,
  protectedVolumes,
  volumeSpace,
]
