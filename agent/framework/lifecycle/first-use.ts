/** Starts a feature at its first use. Until then the node loads only the feature's `use.ts`, and runs no timer or informer for it. */
import type { ListedTunnels } from '../../../mesh/tunnel/open-tunnels.ts'
import { type AdminHandler, AdminRefusal, type AdminRegistry, handle } from '../admin-rpc.ts'
import type { Use } from '../feature.ts'
import { type CacheSource, searchFor } from './first-object.ts'

export type UseSources = { mesh: { tunnels: ListedTunnels } } & (
  | { localApi: { registry: CacheSource } }
  | { apiReplica: CacheSource }
)

/**
 * Returns false if the feature is in use now. Otherwise it calls `start` at the first use, and for each call until the feature runs.
 * @param start resolves when the attempt to start has ended, with the reason if the feature does not run
 */
export function awaitFirstUse(
  use: Use,
  node: UseSources,
  admin: AdminRegistry,
  start: () => Promise<string | undefined>,
): boolean {
  const { mesh } = node
  const source = 'apiReplica' in node ? node.apiReplica : node.localApi.registry
  const watches = (use.objects ?? []).map((objects) => searchFor(objects, source))
  if (use.isNeeded || use.branch?.isOnBranch || watches.some(({ isFound }) => isFound())) return false
  const unsubscribes = watches.map(({ listen }) => listen(() => void started()))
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
