import type { Deployment, ReplicaSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import { findNewReplicaSet } from './replica-sets.ts'
import type { DeploymentPlan } from './rollout.ts'
import {
  conditionOf,
  countedStatus,
  rolloutStatus,
  untilDeadlineMs,
  withCondition,
  withPausedCondition,
} from './status.ts'

const waiting = {
  type: 'Progressing',
  status: 'Unknown',
  reason: 'WaitingForCutOffNodes',
  message: 'The rollout continues when the cut-off nodes return.',
}

/**
 * The status of a Deployment that a cut divides. The counts include away pods. The progress deadline does not run while this side
 * `isIdle`, which means that it has done all that it can.
 */
export function dividedStatus(
  deployment: Deployment,
  sets: readonly ReplicaSet[],
  isIdle: boolean,
  nowMs: number,
): Pick<DeploymentPlan, 'status' | 'checkAfterMs'> {
  const current = withPausedCondition(isIdle ? deployment : withoutWaiting(deployment, nowMs), nowMs)
  const newRs = findNewReplicaSet(deployment, sets)
  if (deployment.spec?.paused) return { status: countedStatus(current, newRs, sets, nowMs) }
  const status = rolloutStatus(current, newRs, sets, nowMs)
  const progress = conditionOf(status.conditions, 'Progressing')
  const isRolledOut = progress?.reason === 'NewReplicaSetAvailable' && status.updatedReplicas === status.replicas
  if (!progress || isRolledOut) return { status }
  if (!isIdle) return { status, checkAfterMs: untilDeadlineMs(deployment, status, nowMs) }
  const kept = conditionOf(withCondition(deployment.status?.conditions ?? [], waiting, nowMs), 'Progressing')!
  return { status: { ...status, conditions: [...status.conditions!.filter((one) => one !== progress), kept] } }
}

/** Restarts the progress deadline of a rollout that has waited for cut-off nodes. */
export function withoutWaiting(deployment: Deployment, nowMs: number): Deployment {
  const { conditions = [] } = deployment.status ?? {}
  if (conditionOf(conditions, 'Progressing')?.reason !== waiting.reason) return deployment
  const resumed = { ...waiting, reason: 'DeploymentResumed', message: 'Deployment is resumed' }
  return { ...deployment, status: { ...deployment.status, conditions: withCondition(conditions, resumed, nowMs) } }
}
