import type { Authorizer } from '../../auth/authorizer.ts'
import type { Attributes } from '../../object/access-attributes.ts'
import type { Call } from './call.ts'

const metricsPath = /^\/?metrics(\/[a-z-]+)?$/

/**
 * The permission `nodes/metrics`, if the caller has it and reads a node's metrics through the API. Upstream asks for `nodes/proxy`
 * there, which also opens the node's logs. The kubelet's own port shows the same metrics for `nodes/metrics`.
 */
export function nodeMetricsAccess(authorizer: Authorizer, call: Call): Attributes | undefined {
  const { verb, group, resource, subresource, proxy } = call.info
  const isNodeProxy = resource === 'nodes' && subresource === 'proxy' && group === '' && verb === 'get'
  if (!isNodeProxy || !metricsPath.test(proxy?.path ?? '')) return undefined
  const attributes = { ...call.attributes(), subresource: 'metrics' }
  return authorizer.authorize(attributes).allowed ? attributes : undefined
}
