import { notFound } from '../../object/status.ts'
import type { Resource } from '../../schema/resource.ts'
import type { Call } from '../request/call.ts'
import { computedVerb } from './computed.ts'

/** They are parts of every node, and work where the leader is. */
const components = ['controller-manager', 'scheduler']

/** `kubectl get componentstatuses`: healthy while no check of this node's readiness is `failing`, which takes a leader. */
export async function componentStatuses(call: Call, resource: Resource, failing: string[]): Promise<Response> {
  call.warn('v1 ComponentStatus is deprecated in v1.19+')
  const verdict =
    failing.length === 0
      ? { status: 'True', message: 'ok' }
      : { status: 'False', error: `not ready: ${failing.join(', ')}` }
  const all = components.map((name) => ({
    kind: resource.kind,
    apiVersion: resource.version,
    metadata: { name },
    conditions: [{ type: 'Healthy', ...verdict }],
  }))
  return await computedVerb(call, resource, {
    list: async () => all,
    async get(_, name) {
      const found = all.find(({ metadata }) => metadata.name === name)
      if (found === undefined) throw notFound(resource, name)
      return found
    },
  })
}
