import { listSchema, versionSchema } from '../../../../api/custom/version-schema.ts'
import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { VirtualResource } from '../../../../api/server/verb/virtual.ts'
import type { HistorySources } from '../model/query-context.ts'
import { historyGroup } from '../shared/kinds.ts'
import { schemas } from './schemas.ts'

/**
 * Serves the API group history.skein.local. Its kinds are cluster-scoped and cannot be deleted, so garbage collection,
 * quotas and backup tools skip them. The handler is loaded with the first request.
 */
export function serveHistory(sources: HistorySources): void {
  for (const [kind, openAPIV3Schema] of Object.entries(schemas)) {
    const definition = { spec: { versions: [{ name: 'v1', schema: { openAPIV3Schema } }] } } as CustomResourceDefinition
    const schema = versionSchema(() => definition, historyGroup, 'v1', kind)
    const singular = kind.toLowerCase()
    const resource: VirtualResource = {
      group: historyGroup,
      version: 'v1',
      resource: `${singular}s`,
      singular,
      kind,
      namespaced: false,
      shortNames: [],
      categories: [],
      subresources: [],
      schema,
      listSchema: listSchema(schema),
      verbs: kind === 'Operation' ? ['get', 'list', 'watch'] : ['create'],
      answer: async (...request) => (await import('./handler.ts')).handleRequest(sources, resource, ...request),
    }
    sources.registry.define(resource)
  }
}
