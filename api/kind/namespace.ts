import type { ApiObject } from '../object/object.ts'
import type { Strategy, SubresourceRules } from '../resource/definition.ts'
import { atPath } from '../resource/selection/filter.ts'
import type { Namespace } from '../schema/generated/types/core-v1.ts'
import { validateNamespaceFinalizers } from '../schema/validation/core/namespace.ts'
import { FieldErrors } from '../schema/validation/rule/field-error.ts'
import { changesOnly } from './fields/changes-only.ts'

const nameLabel = 'kubernetes.io/metadata.name'
/** Held until everything in the namespace is gone; the namespace controller removes it through `finalize`. */
const contentFinalizer = 'kubernetes'

function finalizersOf(object: ApiObject): string[] {
  return (object.spec?.finalizers as string[] | undefined) ?? []
}

function label(object: ApiObject): void {
  object.metadata.labels = { ...object.metadata.labels, [nameLabel]: object.metadata.name ?? '' }
}

/** PUT namespaces/x/finalize: only spec.finalizers change. */
export const finalizeNamespace: SubresourceRules = {
  reset: changesOnly((sent, current) => ({ spec: { ...current.spec, finalizers: finalizersOf(sent) } })),
  validate(object) {
    const errors = new FieldErrors()
    validateNamespaceFinalizers(object as Namespace, errors)
    return errors.causes
  },
}

/** Upstream: pkg/registry/core/namespace. */
export const namespaceStrategy: Strategy = {
  fields: { 'status.phase': atPath('status.phase') },
  prepareForCreate(object) {
    object.spec = { ...object.spec, finalizers: [...new Set([...finalizersOf(object), contentFinalizer])] }
    object.status = { phase: 'Active' }
    label(object)
  },
  prepareForUpdate(object, current) {
    object.spec = { ...object.spec, finalizers: finalizersOf(current) }
    label(object)
  },
  beginDeletion(object) {
    object.status = { ...object.status, phase: 'Terminating' }
    return finalizersOf(object).length > 0
  },
  mayVanish: (object) => finalizersOf(object).length === 0,
  subresources: { finalize: finalizeNamespace },
}
