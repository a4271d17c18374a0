import type { ApiObject } from '../../object/object.ts'
import type { ClusterView, SubresourceRules } from '../../resource/definition.ts'

/** A reset function for a subresource that may change only the fields that `change` copies from the request. */
export function changesOnly(
  change: (sent: ApiObject, current: ApiObject, view: ClusterView) => Partial<ApiObject>,
): NonNullable<SubresourceRules['reset']> {
  return (object, current, view) => {
    const changed = change(object, current, view)
    const { resourceVersion } = object.metadata
    for (const field of Object.keys(object)) delete object[field]
    Object.assign(object, current, changed, { metadata: { ...current.metadata, resourceVersion } })
  }
}
