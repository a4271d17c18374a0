import { qualifiedResource } from '../../object/status.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import { customresourcedefinitions } from '../../schema/generated/resources.ts'

/** What nodes and loops tell each other by: gone or late, the cluster stands still. */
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

/** What loops make in the name of users: upstream's are asked about too. */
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
 * Writes of this process that no webhook is asked about, so that one that is down, slow or too strict cannot keep the
 * cluster from working, its own pods from starting and people from mending it: signs of life, what is so (status,
 * bindings), the last step of a deletion, and what Skein makes for itself.
 */
export function isExemptWrite(request: AdmissionRequest): boolean {
  const { context, operation, definition, subresource, current } = request
  if (!context.isTrusted) return false
  if (subresource !== '' || current?.metadata.deletionTimestamp !== undefined) return true
  const resource = qualifiedResource(definition)
  return operation === 'DELETE' ? signals.has(resource) || endsWithDefinition(request) : !madeForUsers.has(resource)
}

/** The webhooks of an operator that is being removed are often gone before its definitions. Upstream asks nobody then. */
function endsWithDefinition({ definition, view }: AdmissionRequest): boolean {
  if (definition.schema === undefined) return false
  const defined = view.get(customresourcedefinitions, '', qualifiedResource(definition))
  return defined?.object.metadata.deletionTimestamp !== undefined
}
