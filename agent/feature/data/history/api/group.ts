import type { VirtualResource } from '../../../../../api/server/verb/virtual.ts'
import { virtualKind } from '../../../../../api/server/verb/virtual-kind.ts'
import type { HistorySources } from '../model/query-context.ts'
import { historyGroup } from '../shared/kinds.ts'
import { schemas } from './schemas.ts'

/**
 * Serves the API group history.skein.local. Its kinds are cluster-scoped and cannot be deleted, so garbage collection,
 * quotas and backup tools skip them. The handler is loaded with the first request.
 */
export function serveHistory(sources: HistorySources): void {
  for (const [kind, openAPIV3Schema] of Object.entries(schemas)) {
    const resource: VirtualResource = virtualKind(historyGroup, kind, openAPIV3Schema, {
      verbs: kind === 'Operation' ? ['get', 'list', 'watch'] : ['create'],
      answer: async (...request) => (await import('./handler.ts')).handleRequest(sources, resource, ...request),
    })
    sources.registry.define(resource)
  }
}
