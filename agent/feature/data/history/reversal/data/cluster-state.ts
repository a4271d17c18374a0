import type { ApiObject } from '../../../../../../api/object/object.ts'
import type { Owner } from '../../model/stored-object.ts'

export interface Entry {
  key: string
  object: ApiObject
}

/**
 * All objects of a cluster: as they are, or right after a plan was written and before any controller has reacted. An object
 * that the plan deletes is still there, with a deletionTimestamp.
 */
export interface ClusterState {
  get(key: string): ApiObject | undefined
  /** `resource` as in `deployments.apps`. Without a namespace: in all of them. */
  list(resource: string, namespace?: string): readonly Entry[]
  /** At least all objects that have a finalizer, of any kind. */
  withFinalizers(): readonly Entry[]
  /** Undefined when the owner's kind is not served. */
  keyOfOwner(namespace: string, owner: Owner): string | undefined
  /** The objects that the plan writes, by key, each with its previous version: undefined if the plan creates it. */
  readonly written: ReadonlyMap<string, ApiObject | undefined>
}

export const claims = 'persistentvolumeclaims'
export const volumes = 'persistentvolumes'
export const statefulSets = 'statefulsets.apps'
export const definitions = 'customresourcedefinitions.apiextensions.k8s.io'
