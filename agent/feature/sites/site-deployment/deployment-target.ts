import type { Deployment } from '../../../../api/schema/generated/types/apps-v1.ts'
import { conditionOf, isComplete } from '../../../control/controller/deployment/status.ts'
import { isObserved } from './release/workloads.ts'
import { hashAnnotation } from './render.ts'
import type { SiteTarget } from './rollout.ts'

export interface DeploymentTarget extends SiteTarget {
  wanted: Deployment
  current?: Deployment
}

/** What a site's Deployment means for the rollout. */
export function stateOf(
  wanted: Deployment,
  current: Deployment | undefined,
): Pick<SiteTarget, 'updated' | 'isUnproven' | 'health'> {
  if (current === undefined) return { updated: false, isUnproven: true, health: { phase: 'Waiting' } }
  const updated = current.metadata?.annotations?.[hashAnnotation] === wanted.metadata!.annotations![hashAnnotation]
  return { updated, isUnproven: !hasRolledOut(current), health: healthOf(current) }
}

function healthOf(current: Deployment): SiteTarget['health'] {
  if (isComplete(current, current.status ?? {})) return { phase: 'Ready' }
  const failed = current.status?.conditions?.find(
    ({ type, status }) =>
      (type === 'ReplicaFailure' && status === 'True') || (type === 'Progressing' && status === 'False'),
  )
  return failed && isObserved(current) ? { phase: 'Failed', message: failed.message } : { phase: 'Updating' }
}

/** Its last rollout succeeded, even if pods have failed since. */
function hasRolledOut(deployment: Deployment): boolean {
  const { reason = 'NewReplicaSetAvailable' } = conditionOf(deployment.status?.conditions, 'Progressing') ?? {}
  return reason === 'NewReplicaSetAvailable' || reason === 'DeploymentPaused'
}
