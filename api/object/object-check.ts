import type { ApiObject, KubernetesObject } from './object.ts'
import type { ResourceRef } from './resource-ref.ts'
import type { FieldCause } from './status.ts'

/** A problem with one field of an object. Its message never contains a value from a Secret. */
export interface Finding extends FieldCause {
  /** An error refuses the write. A warning is shown by kubectl. */
  severity: 'error' | 'warning'
  /** Whether the stored object already has the same value in this field. Absent: yes, as for a field that cannot change. */
  isUnchanged?(stored: ApiObject): boolean
}

/** Whether an object without a namespace exists, such as a CRD. */
export type ObjectExists = (resource: ResourceRef, name: string) => boolean

/** What a check reads here must not appear in its messages, unless every user may know it. */
export interface StoredObjects {
  get(resource: ResourceRef, namespace: string, name: string): { object: KubernetesObject } | undefined
  list(resource: ResourceRef): readonly KubernetesObject[]
}

/** Extra validation for objects that have a meaning beyond their kind, such as a ConfigMap that holds settings. */
export interface ObjectCheck {
  resources: readonly Pick<ResourceRef, 'group' | 'resource'>[]
  /** Called for every write of these resources, so it should only compare a few strings. */
  matches(object: ApiObject): boolean
  inspect(object: ApiObject, exists: ObjectExists, stored?: StoredObjects): Finding[] | Promise<Finding[]>
}
