import type { ApiObject } from '../object/object.ts'
import { timestamp } from '../object/time.ts'
import type { Strategy } from '../resource/definition.ts'
import type {
  CustomResourceDefinition,
  CustomResourceDefinitionCondition,
} from '../schema/generated/types/apiextensions-v1.ts'
import { validateNames } from '../schema/validation/apiextensions/crd.ts'
import { FieldErrors } from '../schema/validation/rule/field-error.ts'

/** Upstream: pkg/registry/customresourcedefinition/strategy.go of k8s.io/apiextensions-apiserver. */
export const customResourceDefinitionStrategy: Strategy = {
  prepareForCreate: rememberStorageVersion,
  prepareForUpdate: rememberStorageVersion,
  beginDeletion(object, { nowMs }) {
    object.status = { ...object.status, conditions: object.status?.conditions ?? [] }
    holdForInstances(object, nowMs)
    return false
  },
  validateStatusUpdate({ status }) {
    const errors = new FieldErrors()
    const { acceptedNames = {} } = (status ?? {}) as Partial<NonNullable<CustomResourceDefinition['status']>>
    validateNames(acceptedNames, 'status.acceptedNames', errors)
    return errors.causes
  },
}

const cleanup = 'customresourcecleanup.apiextensions.k8s.io'

/** All objects of the definition go before it: the leader's loop takes the finalizer away. Upstream: etcd.go beside it. */
function holdForInstances({ metadata, status }: ApiObject, nowMs: number): void {
  const conditions = (status?.conditions ?? []) as CustomResourceDefinitionCondition[]
  if (conditions.some(({ type }) => type === 'Terminating')) return
  metadata.finalizers = [...new Set([...(metadata.finalizers ?? []), cleanup])]
  const message = 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon'
  conditions.push({
    type: 'Terminating',
    status: 'True',
    lastTransitionTime: timestamp(nowMs),
    reason: 'InstanceDeletionPending',
    message,
  })
}

/** The versions that objects may be stored in, also when another is written by now. */
function rememberStorageVersion(object: ApiObject): void {
  const { versions } = (object.spec ?? {}) as Partial<CustomResourceDefinition['spec']>
  const name = versions?.find(({ storage }) => storage)?.name
  const stored = (object.status?.storedVersions ?? []) as string[]
  if (name === undefined || stored.includes(name)) return
  object.status = { ...object.status, storedVersions: [...stored, name] }
}
