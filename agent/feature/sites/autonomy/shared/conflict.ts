import type { KubernetesObject } from '../../../../../api/object/object.ts'

/** Conflicts are stored as JSON under this prefix and their name, outside `registry/`, because one may hold a Secret. */
export const conflictPrefix = 'branch/conflicts/'

export type ConflictReason =
  /** Both sides changed a field, to different values. */
  | 'FieldConflict'
  /** On main the object was deleted or created anew, or both sides created it. */
  | 'IdentityConflict'
  /** An author lacks the permission on main, or the journal is from a removed node. */
  | 'Forbidden'
  /** Validation or admission on main refused the change. */
  | 'Rejected'
  /** The object refers to a ConfigMap or Secret whose change is held. */
  | 'DependencyHeld'

export interface ConflictSide {
  /** Absent if the object does not exist on this side. */
  object?: KubernetesObject
  authors: string[]
  /** RFC 3339. */
  changedAt?: string
}

/** A change from a site's branch that was not merged. Main's version stays in force until somebody resolves it. */
export interface StoredConflict {
  name: string
  createdAt: string
  siteName: string
  target: { apiVersion: string; kind: string; resource: string; namespace: string; name: string }
  /** The uid of the target's namespace in the site. A later namespace of the same name may be another tenant's. */
  namespaceUid?: string
  /** The three versions of the object are large, and are stored under keys of their own. */
  hasParts?: boolean
  reason: ConflictReason
  /** Never contains a Secret's values. */
  message: string
  /** The paths of the conflicting fields. */
  fields: string[]
  /** The version that the site changed; absent if the site created the object. */
  base?: KubernetesObject
  site: ConflictSide
  main: ConflictSide
}
