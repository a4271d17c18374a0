import { qualifiedResource } from '../../object/status.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import { customresourcedefinitions } from '../../schema/generated/resources.ts'

/**
 * The resources through which nodes and controllers coordinate. If these writes fail or are delayed, the cluster
 * stalls.
 */
const signals = new Set([
  'nodes',
  'events',
  'events.events.k8s.io',
  'endpoints',
  'endpointslices.discovery.k8s.io',
  'leases.coordination.k8s.io',
  'csinodes.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
])

/** The resources that controllers create on behalf of users. Upstream sends these writes to webhooks too. */
const madeForUsers = new Set([
  'pods',
  'replicationcontrollers',
  'persistentvolumeclaims',
  'persistentvolumes',
  ...['deployments', 'replicasets', 'statefulsets', 'daemonsets', 'controllerrevisions'].map((name) => `${name}.apps`),
  'jobs.batch',
  'cronjobs.batch',
])

/**
 * Whether this is one of the process's own writes that bypass webhooks: heartbeats, status and bindings, the last step
 * of a deletion, and Skein's own objects. A webhook that is down, slow or too strict can then not stall the cluster,
 * block its own pods or prevent a repair.
 */
export function isExemptWrite(request: AdmissionRequest): boolean {
  const { context, operation, definition, subresource, current } = request
  if (!context.isTrusted) return false
  if (subresource !== '' || current?.metadata.deletionTimestamp !== undefined) return true
  const resource = qualifiedResource(definition)
  return operation === 'DELETE' ? signals.has(resource) || endsWithDefinition(request) : !madeForUsers.has(resource)
}

/** When an operator is uninstalled, its webhooks often disappear before its CRDs. Upstream skips webhooks then too. */
function endsWithDefinition({ definition, view }: AdmissionRequest): boolean {
  if (definition.schema === undefined) return false
  const defined = view.get(customresourcedefinitions, '', qualifiedResource(definition))
  return defined?.object.metadata.deletionTimestamp !== undefined
}
