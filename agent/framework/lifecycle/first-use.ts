/** Starts a feature at its first use. Until then the node loads only the feature's `use.ts`, and runs no timer or informer for it. */
import type { Item } from '../../../api/resource/cache/item.ts'
import { resourcePrefix } from '../../../api/resource/cache/key.ts'
import type { Registry } from '../../../api/resource/registry.ts'
import type { ListedTunnels } from '../../../mesh/tunnel/open-tunnels.ts'
import { type AdminHandler, AdminRefusal, type AdminRegistry, handle } from '../admin-rpc.ts'
import type { Use, UsingObjects } from '../feature.ts'

export type CacheSource = Pick<Registry, 'cache'>

export interface UseSources {
  localApi: { registry: CacheSource }
  mesh: { tunnels: ListedTunnels }
}

/**
 * Returns false if the feature is in use now. Otherwise it calls `start` at the first use, and for each call until the feature runs.
 * @param start resolves when the attempt to start has ended, with the reason if the feature does not run
 */
export function awaitFirstUse(
  use: Use,
  { localApi, mesh }: UseSources,
  admin: AdminRegistry,
  start: () => Promise<string | undefined>,
): boolean {
  const watches = (use.objects ?? []).map((objects) => watchOf(objects, localApi.registry))
  if (use.isNeeded || use.branch?.isOnBranch || watches.some(({ isFound }) => isFound())) return false
  const unsubscribes = watches.map(({ cache, isFound }) => cache.listen(() => isFound() && void started()))
  if (use.branch) unsubscribes.push(use.branch.onSwitch(() => void started()))
  const started = (): Promise<string | undefined> => {
    for (const unsubscribe of unsubscribes.splice(0)) unsubscribe()
    return start()
  }
  for (const call of use.calls ?? []) {
    const standIn: AdminHandler = {
      ...handle(call, () => undefined),
      async respond(...request) {
        const reason = await started()
        const handler = admin.get(call.name)!
        if (handler === standIn) throw new AdminRefusal(reason ?? `this node does not serve ${call.name}`)
        return handler.respond(...request)
      },
    }
    admin.addStandIn(standIn)
  }
  for (const { purpose, roles } of use.peerCalls ?? []) {
    const standIn: Parameters<ListedTunnels['accept']>[1] = async (...opening) => {
      const reason = await started()
      const { take } = mesh.tunnels.purposes.get(purpose)!
      if (take === standIn) throw new Error(reason ?? `this node does not serve ${purpose}`)
      return take(...opening)
    }
    mesh.tunnels.accept(purpose, standIn, roles)
  }
  return true
}

/** Calls `found` once, as soon as one of the objects exists, which may be during this call. Returns the function that stops waiting. */
export function onFirstObject(objects: UsingObjects, registry: CacheSource, found: () => void): () => void {
  const { cache, isFound } = watchOf(objects, registry)
  const check = (): void => {
    if (!isFound()) return
    unsubscribe()
    found()
  }
  const unsubscribe = cache.listen(check)
  check()
  return unsubscribe
}

/** Reads the API's own cache, so it needs no copy of the objects, no quorum and no CRD. */
function watchOf({ resource, namespace, name, matches }: UsingObjects, registry: CacheSource) {
  const cache = registry.cache.of(resourcePrefix(resource))
  const isUsing = (item: Item): boolean => {
    if ((namespace && item.namespace !== namespace) || (name !== undefined && item.name !== name)) return false
    try {
      return matches?.(item.object) ?? true
    } catch {
      // This runs inside the cache's update. The feature itself reports an object that it cannot read.
      return true
    }
  }
  const { ring } = cache
  let next = -1
  /** Looks only at the objects that have changed since the last call, unless their events are lost. */
  const isFound = (): boolean => {
    const first = next
    next = ring.end
    if (!ring.has(first)) return Iterator.from(namespace ? cache.list(namespace) : cache.values()).some(isUsing)
    for (let sequence = first; sequence < next; sequence++) {
      const { type, item } = ring.at(sequence)!
      if (type !== 'DELETED' && isUsing(item)) return true
    }
    return false
  }
  return { cache, isFound }
}
