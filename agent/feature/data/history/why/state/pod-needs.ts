/** The objects and servers without which a pod cannot start. */

import { matchesLabelSelector } from '../../../../../../api/resource/selection/selector.ts'
import { nodes, persistentvolumeclaims } from '../../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import { requiredObjects } from '../../../../../control/object/required-objects.ts'
import { explainClaim } from './claim.ts'
import type { Facts, Finding } from './facts.ts'
import { ifMissing, limited, missing, unhealthy } from './finding.ts'
import { serverObstacles } from './server.ts'

export function unmetNeeds(facts: Facts, pod: Pod): Finding[] {
  const claims = claimNamesOf(pod).flatMap((name) => {
    const claim = facts.get(persistentvolumeclaims, name)
    if (claim === 'hidden') return []
    return claim ? explainClaim(facts, claim) : missing(persistentvolumeclaims, name)
  })
  const absent = requiredObjects(pod.spec!).flatMap(([ref, name]) => ifMissing(facts, ref, name))
  return [...limited(absent, 'missing objects'), ...limited(unhealthy(claims), 'PVCs')]
}

/** Servers are blamed only if none of those that the pod's volumes or node selector allow can take pods. */
export function placementObstacles(facts: Facts, pod: Pod): Finding[] {
  const holders = claimNamesOf(pod).flatMap((name) => {
    const claim = facts.get(persistentvolumeclaims, name)
    const volume = typeof claim === 'object' ? facts.volumeOf(claim) : undefined
    return volume && !volume.isShared ? volume.primary : []
  })
  const selected = (facts.list(nodes) ?? [])
    .filter(({ metadata }) => matchesLabelSelector({ matchLabels: pod.spec!.nodeSelector }, metadata!.labels))
    .map(({ metadata }) => metadata!.name!)
  const obstacles = [...new Set(holders.length > 0 ? holders : selected)].map((name) => serverObstacles(facts, name))
  return obstacles.every(({ length }) => length > 0) ? limited(obstacles.flat(), 'problems of servers') : []
}
