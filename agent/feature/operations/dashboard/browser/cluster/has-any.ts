import type { ApiObject } from '../../../../../../api/object/object.ts'
import type { Selection } from './collection.ts'
import { type Kind, pathOf } from './kinds.ts'
import { type RequestError, requestApi, withQuery } from './request.ts'

const accept = 'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json'

/**
 * Whether the user can see a matching object. Because of `resourceVersion=0`, the node responds from its own replica and does not
 * contact the leader. With `annotation`, only objects that have it match.
 */
export async function hasAny(
  kind: Kind,
  { namespace, ...selectors }: Selection = {},
  annotation?: string,
): Promise<boolean> {
  const query = { ...selectors, resourceVersion: '0', limit: annotation ? undefined : 1 }
  try {
    const { items } = await requestApi<{ items: ApiObject[] }>(withQuery(pathOf(kind, { namespace }), query), {
      accept,
    })
    return items.some(({ metadata }) => !annotation || metadata.annotations?.[annotation])
  } catch (error) {
    if ([403, 404].includes((error as RequestError).code)) return false
    throw error
  }
}
