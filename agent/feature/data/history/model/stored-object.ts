import { parseExactJson } from '../../../../../api/object/long-number.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { objectKey, parseKey } from '../../../../../api/resource/cache/key.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { parseApiVersion } from '../../../../../api/schema/resource.ts'
import type { ObjectName } from '../shared/kinds.ts'

export type Owner = NonNullable<ApiObject['metadata']['ownerReferences']>[number]

/** Undefined for a key that is not an API object's, such as a member record or a quota marker (`quota.skein`). */
export function nameOf(key: string): ObjectName | undefined {
  const parsed = parseKey(key)
  if (parsed === undefined) return undefined
  const { prefix, namespace, name } = parsed
  const [, group = '', resource = ''] = prefix.split('/')
  if (group === 'quota.skein') return undefined
  return { resource: group === 'core' ? resource : `${resource}.${group}`, namespace, name }
}

/** Splits a name such as `deployments.apps`. */
export function groupAndResource(qualified: string): { group: string; resource: string } {
  const [resource = '', ...group] = qualified.split('.')
  return { group: group.join('.'), resource }
}

export function keyOf(resource: string, namespace: string, name: string): string {
  return objectKey(groupAndResource(resource), namespace, name)
}

const decoder = new TextDecoder()

export function parsedObject(value: Uint8Array | null | undefined): ApiObject | undefined {
  return value ? (parseExactJson(decoder.decode(value)) as ApiObject) : undefined
}

/** The object, unless it is being deleted. A deletion cannot be cancelled, so such an object counts as gone. */
export function living(object: ApiObject | undefined): ApiObject | undefined {
  return object?.metadata.deletionTimestamp === undefined ? object : undefined
}

export function controllerOf(object: ApiObject | undefined): Owner | undefined {
  return object?.metadata?.ownerReferences?.find(({ controller }) => controller)
}

/** Undefined when the owner's kind is not served. */
export function keyOfOwner(
  registry: Registry,
  namespace: string,
  { apiVersion, kind, name }: Owner,
): string | undefined {
  const { group } = parseApiVersion(apiVersion)
  const found = registry.resources.find((one) => one.group === group && one.kind === kind)
  return found?.storage && registry.keyOf(found, found.namespaced ? namespace : '', name)
}

/** The current object in this node's cache. It is shared and must not be modified. */
export function presentObject({ cache }: Registry, key: string): ApiObject | undefined {
  return cache.of(parseKey(key)!.prefix).get(key)?.object
}

/** An earlier Volume would make a node with old data the primary, so no undo or restore may write one. */
export const volumeResource = 'volumes.skein.local'

const reports = new Set([
  volumeResource,
  'events',
  'leases.coordination.k8s.io',
  'csinodes.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
  'resourceslices.resource.k8s.io',
])
const madeForOwners = new Set([
  'pods',
  'replicasets.apps',
  'controllerrevisions.apps',
  'jobs.batch',
  'endpointslices.discovery.k8s.io',
  'resourceclaims.resource.k8s.io',
])

/** Whether the cluster derives this object from others and recreates it automatically. */
export function isDerived({ resource, name }: ObjectName, object: ApiObject): boolean {
  const { labels = {} } = object.metadata
  if (madeForOwners.has(resource)) return controllerOf(object) !== undefined
  if (resource === 'endpoints') return 'endpoints.kubernetes.io/managed-by' in labels
  if (resource === 'ipaddresses.networking.k8s.io') return 'ipaddress.kubernetes.io/managed-by' in labels
  return reports.has(resource) || (resource === 'configmaps' && name === 'kube-root-ca.crt')
}

/** Whether components use this kind only to report state, as with Events and Leases. */
export const isReport = ({ resource }: ObjectName) => reports.has(resource)
