/** Looks for the objects that put a feature in use. It reads the node's own copy, so it needs no informer, no quorum and no CRD. */
import type { ApiObject } from '../../../api/object/object.ts'
import { qualifiedResource } from '../../../api/object/status.ts'
import type { Replica } from '../../../api/remote/replica.ts'
import type { Item } from '../../../api/resource/cache/item.ts'
import { resourcePrefix } from '../../../api/resource/cache/key.ts'
import type { Registry } from '../../../api/resource/registry.ts'
import type { UsingObjects } from '../feature.ts'

/** A full peer's API, or an edge node's replica. */
export type CacheSource = Pick<Registry, 'cache'> | Replica

interface ObjectSearch {
  /** Call this once, before `listen`. */
  isFound(): boolean
  /** Calls `found` when such an object is created or changed. Returns the function that unsubscribes. */
  listen(found: () => void): () => void
}

/** Calls `found` once, as soon as one of the objects exists, which may be during this call. Returns the function that stops waiting. */
export function onFirstObject(objects: UsingObjects, source: CacheSource, found: () => void): () => void {
  const search = searchFor(objects, source)
  if (search.isFound()) {
    found()
    return () => {}
  }
  const unsubscribe = search.listen(() => {
    unsubscribe()
    found()
  })
  return unsubscribe
}

export function searchFor(objects: UsingObjects, source: CacheSource): ObjectSearch {
  return 'cache' in source ? searchCache(objects, source.cache) : searchReplica(objects, source)
}

function searchCache(objects: UsingObjects, caches: Registry['cache']): ObjectSearch {
  const { resource, namespace } = objects
  const cache = caches.of(resourcePrefix(resource))
  const { ring } = cache
  let next = -1
  /** Looks only at the objects that have changed since the last call, unless their events are lost. */
  const isFound = (): boolean => {
    const first = next
    next = ring.end
    if (!ring.has(first))
      return Iterator.from(namespace ? cache.list(namespace) : cache.values()).some((item) => isUsing(objects, item))
    for (let sequence = first; sequence < next; sequence++) {
      const { type, item } = ring.at(sequence)!
      if (type !== 'DELETED' && isUsing(objects, item)) return true
    }
    return false
  }
  return { isFound, listen: (found) => cache.listen(() => isFound() && found()) }
}

function searchReplica(objects: UsingObjects, replica: Replica): ObjectSearch {
  const wanted = qualifiedResource(objects.resource)
  const matches = (object: ApiObject): boolean => {
    const { namespace = '', name = '' } = object.metadata
    return isUsing(objects, { namespace, name, object })
  }
  return {
    isFound: () => replica.list(wanted).items.some(matches),
    listen: (found) =>
      replica.listen((changes) => {
        if (changes.some(({ resource, after }) => resource === wanted && after && matches(after))) found()
      }),
  }
}

function isUsing(
  { namespace, name, matches }: UsingObjects,
  item: Pick<Item, 'namespace' | 'name' | 'object'>,
): boolean {
  if ((namespace && item.namespace !== namespace) || (name !== undefined && item.name !== name)) return false
  try {
    return matches?.(item.object) ?? true
  } catch {
    // This runs inside the cache's update. The feature itself reports an object that it cannot read.
    return true
  }
}
