import type { ReplicationController } from '../../generated/types/core-v1.ts'
import { selects, validateAlwaysRestartTemplate } from '../apps/controlled.ts'
import type { FieldErrors } from '../rule/field-error.ts'

/** Its selector is plain labels, and may change. Upstream: ValidateReplicationControllerSpec. */
export function validateReplicationController({ spec }: ReplicationController, errors: FieldErrors): void {
  errors.nonNegative('spec.minReadySeconds', spec?.minReadySeconds)
  if (!spec?.selector || Object.keys(spec.selector).length === 0) errors.required('spec.selector')
  errors.nonNegative('spec.replicas', spec?.replicas)
  if (!spec?.template) {
    errors.required('spec.template')
    return
  }
  const labels = spec.template.metadata?.labels ?? {}
  if (!selects({ matchLabels: spec.selector }, labels)) {
    errors.invalid('spec.template.metadata.labels', labels, '`selector` does not match template `labels`')
  }
  validateAlwaysRestartTemplate(spec.template, 'ReplicationController', errors)
}
