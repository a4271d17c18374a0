import type { ApiObject, KubernetesObject } from '../../../../../api/object/object.ts'
import { objectKey } from '../../../../../api/resource/cache/key.ts'
import { parseApiVersion } from '../../../../../api/schema/resource.ts'
import { contentOf, revertedObject } from '../../../data/history/index.ts'
import { changeableKindOf } from '../record/changeable-kinds.ts'
import type { StoredConflict } from '../shared/conflict.ts'

/**
 * Main's current object with the held change applied. The site wins each conflicting field, and main keeps its other changes.
 * Without a current object, the result is the site's version, ready to be created. Pure.
 *
 * @param conflict with its versions, as `readConflict` returns it
 */
export function withSiteChange(conflict: StoredConflict, current: KubernetesObject | undefined): KubernetesObject {
  const { apiVersion, resource, namespace, name } = conflict.target
  const definition = changeableKindOf(objectKey({ ...parseApiVersion(apiVersion), resource }, namespace, name))
  const site = contentOf(conflict.site.object as ApiObject, definition)
  if (!current) return site
  const main = current as ApiObject
  const base = (conflict.base ?? main) as ApiObject
  // Main's change is applied to the site's version, because a conflicting field keeps the value of `now`.
  const wanted = revertedObject({ before: main, after: base, now: site }, definition).object
  return revertedObject({ before: wanted, after: main, now: main }, definition).object
}
