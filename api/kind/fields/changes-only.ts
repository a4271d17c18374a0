import type { ApiObject } from '../../object/object.ts'
import type { ClusterView, SubresourceRules } from '../../resource/definition.ts'

/** The reset of a subresource through which nothing changes but the fields that `change` takes from what was sent. */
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
