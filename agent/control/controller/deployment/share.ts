/** While a cut divides a Deployment, each side rolls out its own share. DESIGN.md has the rules. */

import type { Deployment, ReplicaSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { isEquivalent } from '../../object/equal.ts'
import { isDeleting, nameOf, withMetadata } from '../../object/meta.ts'
import { isActive } from '../../object/pod.ts'
import { replicaSetStatus } from '../replicaset/replicaset.ts'
import { withReplicaAnnotations } from './annotations.ts'
import {
  findNewReplicaSet,
  isRolling,
  limitsOf,
  maxSurgeOf,
  replicasOf,
  sumReplicas,
  sumStatus,
} from './replica-sets.ts'
import { type DeploymentPlan, planDeployment } from './rollout.ts'
import { isScalingEvent, type Sizes } from './scale.ts'
import { dividedStatus, withoutWaiting } from './share-status.ts'

export interface Division {
  podsOf(rs: ReplicaSet): readonly Pod[]
  isAway(pod: Pod): boolean
  /** Replicas that belong to the other side although they have no away pod. */
  unbound: number
  isOnMain: boolean
  /** See `planDeployment`. */
  isWaiting?: boolean
}

/** Plans as `planDeployment` does, for the replicas that are not across a cut. A ReplicaSet's `replicas` includes its away pods. */
export function planShare(
  deployment: Deployment,
  sets: readonly ReplicaSet[],
  { podsOf, isAway, unbound, isOnMain, isWaiting }: Division,
  nowMs: number,
): DeploymentPlan {
  const away = new Map(sets.map((rs) => [nameOf(rs), podsOf(rs).filter((pod) => isAway(pod) && isActive(pod)).length]))
  const awayOf = (rs: ReplicaSet) => away.get(nameOf(rs)) ?? 0
  const awayCount = sets.reduce((sum, rs) => sum + awayOf(rs), 0)
  if ((awayCount === 0 && unbound <= 0) || isDeleting(deployment)) {
    return planDeployment(withoutWaiting(deployment, nowMs), sets, podsOf, nowMs, isWaiting)
  }
  const localSets = sets.map((rs) => {
    const pods = podsOf(rs).filter((pod) => !isAway(pod))
    const status = replicaSetStatus(rs, pods, undefined, nowMs)
    return { ...withSize(rs, Math.max(0, replicasOf(rs) - awayOf(rs))), status }
  })
  const awayBySet = sets.map((rs) => podsOf(rs).filter(isAway))
  const surplus = sumReplicas(localSets) + awayCount + unbound - replicasOf(deployment)
  // The nodes of a site return one by one. A running pod must not make room for one that never started on a node that is still away.
  const isRolledOut = localSets.filter((rs) => replicasOf(rs) > 0).length === 1
  const unstarted = awayBySet.flat().filter((pod) => isActive(pod) && !isReported(pod)).length
  const undelivered = isOnMain
    ? Math.max(undeliveredCount(awayBySet), isRolledOut ? Math.min(surplus, unstarted) : 0)
    : 0
  const share = shareOf(deployment, localSets, awayCount + unbound - undelivered)
  const annotated = localSets.map((rs) => sizedFor(share, rs))
  const plan = planDeployment(share, annotated, podsOf, nowMs, isWaiting)
  const held = heldSizes(deployment, share, sets, localSets, awayOf)
  const create = plan.create && sizedFor(deployment, plan.create)
  const update: ReplicaSet[] = []
  const events = create ? plan.events : []
  for (const [index, rs] of sets.entries()) {
    const planned = plan.update.find((other) => nameOf(other) === nameOf(rs))
    const size = (held?.get(nameOf(rs)) ?? replicasOf(planned ?? localSets[index]!)) + awayOf(rs)
    const before = replicasOf(rs)
    if (!planned && size === 0 && before === 0) continue
    const next = { ...sizedFor(deployment, withSize(planned ?? rs, size)), status: rs.status }
    if (!isEquivalent(next, rs)) update.push(next)
    if (size === before) continue
    events.push(`Scaled ${size > before ? 'up' : 'down'} replica set ${nameOf(rs)} from ${before} to ${size}`)
  }
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = plan.status
  const isDone = [replicas, updatedReplicas, availableReplicas].every((count) => count === replicasOf(share))
  const status = dividedStatus(deployment, create ? [...sets, create] : sets, isDone || held !== undefined, nowMs)
  const remove = plan.remove.filter((rs) => podsOf(rs).length === 0)
  return { create, update, remove, events, annotations: plan.annotations, ...status }
}

/**
 * Between a cut and its verdict, a rollout may bind and delete pods in the site, which learns of neither. Returns by how many pods main
 * then overestimates the site. Only ReplicaSets of which the site has reported no pod count.
 */
function undeliveredCount(awayBySet: readonly Pod[][]): number {
  const reported = awayBySet.flat().filter(isReported)
  if (reported.length === 0) return 0
  const unknown = awayBySet.filter((pods) => !pods.some(isReported)).flat()
  return Math.max(0, unknown.filter(isActive).length - reported.filter(isDeleting).length)
}

function isReported({ status }: Pod): boolean {
  return status?.startTime !== undefined
}

/** The Deployment with the replicas of this side. A side that has a replica keeps one, also during a rolling update. */
function shareOf(deployment: Deployment, localSets: readonly ReplicaSet[], elsewhere: number): Deployment {
  const whole = replicasOf(deployment)
  const hasOne = sumReplicas(localSets) > 0 || sumStatus(localSets, 'replicas') > 0
  const replicas = Math.min(whole, Math.max(whole - elsewhere, hasOne ? 1 : 0))
  const share = { ...deployment, spec: { ...deployment.spec!, replicas } }
  if (!isRolling(deployment) || limitsOf(deployment).maxUnavailable >= whole) return share
  const { maxSurge, maxUnavailable } = limitsOf(share)
  const rollingUpdate = { maxSurge, maxUnavailable: Math.max(0, Math.min(maxUnavailable, replicas - 1)) }
  return { ...share, spec: { ...share.spec, strategy: { type: 'RollingUpdate', rollingUpdate } } }
}

/** The local sizes while the rollout must stand still; undefined if it may continue. */
function heldSizes(
  deployment: Deployment,
  share: Deployment,
  sets: readonly ReplicaSet[],
  localSets: readonly ReplicaSet[],
  awayOf: (rs: ReplicaSet) => number,
): Sizes | undefined {
  if (!isRolling(deployment)) {
    // No new pod may start while an old one is away, so stopping the old pods here would cause an outage as long as the cut.
    const newRs = findNewReplicaSet(deployment, sets)
    const old = sets.find((rs) => rs !== newRs && awayOf(rs) > 0)
    return old && new Map(sets.map((rs) => [nameOf(rs), rs === old ? replicasOf(share) : 0]))
  }
  // Proportional scaling would give each side of a paused rollout a surge of its own.
  const isHalfway = deployment.spec?.paused && sets.filter((rs) => replicasOf(rs) > 0).length > 1
  if (!isHalfway || isScalingEvent(deployment, sets) || sumReplicas(localSets) < replicasOf(share)) return undefined
  return new Map(localSets.map((rs) => [nameOf(rs), replicasOf(rs)]))
}

function withSize(rs: ReplicaSet, replicas: number): ReplicaSet {
  return { ...rs, spec: { ...rs.spec!, replicas } }
}

function sizedFor(deployment: Deployment, rs: ReplicaSet): ReplicaSet {
  const desired = replicasOf(deployment)
  const annotations = withReplicaAnnotations(rs.metadata?.annotations, desired, desired + maxSurgeOf(deployment))
  return withMetadata(rs, { annotations })
}
