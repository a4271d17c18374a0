import { type ApiObject, controllerOf, isDeleting, uidOf } from './meta.ts'
import type { LabelPredicate } from './selector.ts'

/** The objects of a namespace that a controller owns, adopts or releases. */
export interface ClaimResult<T> {
  /** The objects that it already controls, and those in `adopt`. */
  owned: T[]
  /** Match the selector and have no controller. */
  adopt: T[]
  /** Are controlled by it but do not match its selector any longer. */
  release: T[]
}

/**
 * Sorts out what belongs to `owner`. Ownership goes by uid, never by name.
 * Source: k8s.io/kubernetes/pkg/controller/controller_ref_manager.go, ClaimObject.
 */
export function claimObjects<T extends ApiObject>(
  owner: ApiObject,
  matches: LabelPredicate,
  objects: readonly T[],
): ClaimResult<T> {
  const result: ClaimResult<T> = { owned: [], adopt: [], release: [] }
  const ownerUid = uidOf(owner)
  for (const object of objects) {
    const controller = controllerOf(object)
    const isMatch = matches(object.metadata?.labels)
    if (controller) {
      if (controller.uid !== ownerUid) continue
      if (isMatch) result.owned.push(object)
      else if (!isDeleting(owner)) result.release.push(object)
      continue
    }
    if (!isMatch || isDeleting(owner) || isDeleting(object)) continue
    result.adopt.push(object)
    result.owned.push(object)
  }
  return result
}
