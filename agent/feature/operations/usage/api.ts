import { notAllowed } from '../../../../api/auth/authorizer.ts'
import type { JsonSchema } from '../../../../api/schema/validation/structural/schema.ts'
import { objectResponse } from '../../../../api/server/response/respond.ts'
import { virtualKind } from '../../../../api/server/verb/virtual-kind.ts'
import type { ClusterUsage } from './cluster-usage.ts'
import { usageGroup } from './shared/series.ts'

const numbers: JsonSchema = { type: 'array', items: { type: 'number' } }
const schema: JsonSchema = {
  type: 'object',
  description: 'Resource usage in the last 24 hours, as five-minute averages.',
  properties: {
    times: { ...numbers, description: 'The start of each step, in milliseconds since 1970.' },
    values: { type: 'object', additionalProperties: numbers, description: 'For each measure, its value in each step.' },
    nowMs: { type: 'integer', description: 'The time of the query, in milliseconds since 1970.' },
    missingNodes: { type: 'integer', description: 'The number of nodes that did not respond.' },
  },
}

/** Every user may send these requests. They succeed for those who may get the Node, or list the namespace's pods. */
export function serveUsage(usage: ClusterUsage): void {
  for (const kind of ['NodeUsage', 'NamespaceUsage']) {
    const resource = virtualKind(usageGroup, kind, schema, {
      verbs: ['get'],
      async answer({ authorizer }, call) {
        const { name } = call.info
        const isNode = kind === 'NodeUsage'
        const target = isNode
          ? { verb: 'get', resource: 'nodes', namespace: '', name }
          : { verb: 'list', resource: 'pods', namespace: name, name: '' }
        const attributes = {
          user: call.user,
          isResource: true,
          group: '',
          version: 'v1',
          subresource: '',
          path: '',
          ...target,
        }
        if (!authorizer.authorize(attributes).allowed) throw notAllowed(attributes)
        const result = await (isNode ? usage.ofNode(name) : usage.ofNamespace(name))
        return objectResponse(call, { apiVersion: `${usageGroup}/v1`, kind, metadata: { name }, ...result })
      },
    })
    usage.registry.define(resource)
  }
}
