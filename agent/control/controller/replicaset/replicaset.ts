import { timestamp } from '../../../../api/object/time.ts'
import type { ReplicaSetCondition, ReplicaSetStatus } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Pod, PodTemplateSpec } from '../../../../api/schema/generated/types/core-v1.ts'
import { type ApiObject, isDeleting } from '../../object/meta.ts'
import { isActive, isAvailable, isReady, untilAvailableMs } from '../../object/pod.ts'
import { hasLabels } from '../../object/selector.ts'
import { byDeletionRank } from './deletion-rank.ts'

/** Most pods created or deleted in one go. Source: pkg/controller/replicaset/replica_set.go, BurstReplicas. */
const burstReplicas = 500

/** The fields common to a ReplicaSet and a ReplicationController. */
export interface ReplicaOwner extends ApiObject {
  spec?: { replicas?: number; minReadySeconds?: number; template?: PodTemplateSpec }
  status?: { conditions?: ReplicaSetCondition[] }
}

export interface ReplicaSetPlan {
  /** Pods to create from the template. */
  create: number
  /** Pods to delete, in this order. */
  remove: Pod[]
}

/**
 * The pods to create or delete to match the spec.
 * Source: pkg/controller/replicaset/replica_set.go, manageReplicas.
 * @param owned pods that belong to the ReplicaSet
 * @param related active pods of ReplicaSets with the same controller, for spreading what stays over nodes
 * @param isAway whether a pod is across a cut: it counts as a replica, but is never deleted
 */
export function planReplicas(
  rs: ReplicaOwner,
  owned: readonly Pod[],
  related: readonly Pod[],
  nowMs: number,
  isAway: (pod: Pod) => boolean = () => false,
): ReplicaSetPlan {
  if (isDeleting(rs)) return { create: 0, remove: [] }
  const active = owned.filter(isActive)
  const surplus = active.length - (rs.spec?.replicas ?? 1)
  if (surplus < 0) return { create: Math.min(-surplus, burstReplicas), remove: [] }
  if (surplus === 0) return { create: 0, remove: [] }
  const remove = Math.min(surplus, burstReplicas)
  const local = active.filter((pod) => !isAway(pod))
  if (remove >= local.length) return { create: 0, remove: local }
  const counts = new Map<string, number>()
  for (const pod of related) {
    const nodeName = pod.spec?.nodeName
    if (nodeName && isActive(pod)) counts.set(nodeName, (counts.get(nodeName) ?? 0) + 1)
  }
  const ranked = byDeletionRank(local, (nodeName) => counts.get(nodeName) ?? 0, nowMs)
  return { create: 0, remove: ranked.slice(0, remove) }
}

/** Why pods could not be made or removed, for the ReplicaFailure condition. */
export interface ReplicaFailure {
  reason: 'FailedCreate' | 'FailedDelete'
  message: string
}

/** Source: pkg/controller/replicaset/replica_set_utils.go, calculateStatus. */
export function replicaSetStatus(
  rs: ReplicaOwner,
  owned: readonly Pod[],
  failure: ReplicaFailure | undefined,
  nowMs: number,
): ReplicaSetStatus {
  const active = owned.filter(isActive)
  const minReadySeconds = rs.spec?.minReadySeconds ?? 0
  const templateLabels = rs.spec?.template?.metadata?.labels ?? {}
  const ready = active.filter(isReady)
  const terminating = owned.filter(
    (pod) => isDeleting(pod) && !['Succeeded', 'Failed'].includes(pod.status?.phase ?? ''),
  )
  return {
    replicas: active.length,
    fullyLabeledReplicas: active.filter((pod) => hasLabels(templateLabels, pod.metadata?.labels)).length,
    readyReplicas: ready.length,
    availableReplicas: ready.filter((pod) => isAvailable(pod, minReadySeconds, nowMs)).length,
    terminatingReplicas: terminating.length,
    observedGeneration: rs.metadata?.generation,
    conditions: conditionsOf(rs, failure, nowMs),
  }
}

function conditionsOf(rs: ReplicaOwner, failure: ReplicaFailure | undefined, nowMs: number) {
  const others = (rs.status?.conditions ?? []).filter(({ type }) => type !== 'ReplicaFailure')
  if (!failure) return others.length > 0 ? others : undefined
  const previous = rs.status?.conditions?.find(({ type }) => type === 'ReplicaFailure')
  if (previous?.status === 'True' && previous.reason === failure.reason) return [...others, previous]
  const condition: ReplicaSetCondition = {
    type: 'ReplicaFailure',
    status: 'True',
    reason: failure.reason,
    message: failure.message,
    lastTransitionTime: timestamp(nowMs),
  }
  return [...others, condition]
}

/** Milliseconds until a pod of it becomes available by time alone. */
export function untilNextAvailableMs(rs: ReplicaOwner, owned: readonly Pod[], nowMs: number): number | undefined {
  return untilAvailableMs(owned.filter(isActive), rs.spec?.minReadySeconds ?? 0, nowMs)
}
