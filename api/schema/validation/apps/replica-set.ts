import type * as apps from '../../generated/types/apps-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { validateAlwaysRestartTemplate, validateControlled } from './controlled.ts'

export function validateReplicaSet({ spec }: apps.ReplicaSet, errors: FieldErrors): void {
  if (!spec) {
    errors.required('spec.selector')
    return
  }
  errors.nonNegative('spec.replicas', spec.replicas)
  errors.nonNegative('spec.minReadySeconds', spec.minReadySeconds)
  // That it is called a deployment is upstream's.
  if (validateControlled(spec, 'deployment', 'invalid label selector', errors)) {
    validateAlwaysRestartTemplate(spec.template ?? {}, 'ReplicaSet', errors)
  }
}
