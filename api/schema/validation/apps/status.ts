/** What controllers count. Upstream: ValidateDeploymentStatus and its neighbours, for each kind the same but for the names. */
import type { FieldErrors } from '../rule/field-error.ts'

type Counts = Record<string, number | undefined>

/**
 * None is negative, those of `parts` are of the replicas, and what is available is ready. `others` are only counted.
 */
function countedStatus(parts: readonly string[], others: readonly string[]) {
  return ({ status }: { status?: object }, errors: FieldErrors): void => {
    const counts = (status ?? {}) as Counts
    for (const name of [...parts, ...others]) errors.nonNegative(`status.${name}`, counts[name])
    const { replicas = 0, readyReplicas = 0, availableReplicas = 0 } = counts
    for (const name of parts) {
      const count = counts[name] ?? 0
      if (count > replicas) errors.invalid(`status.${name}`, count, 'cannot be greater than status.replicas')
    }
    if (parts.length > 0 && availableReplicas > readyReplicas) {
      errors.invalid('status.availableReplicas', availableReplicas, 'cannot be greater than readyReplicas')
    }
  }
}

const ready = ['readyReplicas', 'availableReplicas']

export const validateDeploymentStatus = countedStatus(
  [...ready, 'updatedReplicas'],
  ['replicas', 'unavailableReplicas', 'terminatingReplicas', 'observedGeneration', 'collisionCount'],
)
/** Of replication controllers as well. */
export const validateReplicaSetStatus = countedStatus(
  [...ready, 'fullyLabeledReplicas'],
  ['replicas', 'terminatingReplicas', 'observedGeneration'],
)
export const validateStatefulSetStatus = countedStatus(
  [...ready, 'currentReplicas', 'updatedReplicas'],
  ['replicas', 'observedGeneration', 'collisionCount'],
)
export const validateDaemonSetStatus = countedStatus(
  [],
  [
    'currentNumberScheduled',
    'numberMisscheduled',
    'desiredNumberScheduled',
    'numberReady',
    'observedGeneration',
    'updatedNumberScheduled',
    'numberAvailable',
    'numberUnavailable',
    'collisionCount',
  ],
)
export const validateAutoscalerStatus = countedStatus([], ['currentReplicas', 'desiredReplicas'])
