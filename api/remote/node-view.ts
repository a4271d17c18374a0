/** Decides what an edge node sees of each object. */

import { edgeReads } from '../auth/node/edge-rules.ts'
import { type NodeGraph, podEdges } from '../auth/node/node-graph.ts'
import { localPathNodes, volumeSecrets } from '../auth/node/references.ts'
import { ingressNamespacesAnnotation } from '../object/edge-node.ts'
import type { ApiObject } from '../object/object.ts'
import { boundSiteOf, siteOf } from '../object/site.ts'
import type { Item } from '../resource/cache/item.ts'
import type { Container, Node, PersistentVolume, Pod } from '../schema/generated/types/core-v1.ts'
import type { Entry } from './protocol.ts'

export interface Viewer {
  graph: NodeGraph
  hasNetworkPolicies: boolean
}

/** Splits `resource[.group]`. */
export function groupResource(qualified: string): { group: string; resource: string } {
  const [resource = '', ...group] = qualified.split('.')
  return { group: group.join('.'), resource }
}

/** Undefined if the node sees nothing of the object. */
export function entryOf(resource: string, item: Item, { graph, hasNetworkPolicies }: Viewer): Entry | undefined {
  const { namespace, name } = item
  const mayRead = edgeReads[resource]!({ ...groupResource(resource), namespace, name }, graph)
  const part = mayRead ? neededPart(resource, item.object, graph.node) : summaryOf(resource, item, hasNetworkPolicies)
  if (part === undefined) return undefined
  const { managedFields, resourceVersion, ...rest } = part.metadata
  // An Ingress without a class belongs to the controller that wrote its status.
  const metadata = resource === 'ingresses.networking.k8s.io' ? { ...rest, managedFields } : rest
  // Part of an object is sent only when that part changes. The node needs the version of a whole object to update it.
  const version = part === item.object ? resourceVersion : ''
  const text = JSON.stringify([resource, version, { ...part, metadata }])
  const digest = Bun.CryptoHasher.hash('sha256', text, 'base64url').slice(0, 12)
  return { resource, digest, object: { ...part, metadata: { ...metadata, resourceVersion } } }
}

/** Leaves out what is large or changes often, and is of no use to the node. */
function neededPart(resource: string, object: ApiObject, node: string): ApiObject {
  if (resource === 'leases.coordination.k8s.io') return { ...object, spec: { ...object.spec, renewTime: undefined } }
  if (resource === 'customresourcedefinitions.apiextensions.k8s.io') {
    const versions = (object.spec!.versions as object[]).map((version) => ({ ...version, schema: undefined }))
    return { ...identityOf(object), spec: { ...object.spec, versions }, status: object.status }
  }
  if (resource !== 'nodes' || object.metadata.name === node) return object
  const conditions = (object as Node).status?.conditions?.map((one) => ({ ...one, lastHeartbeatTime: undefined }))
  return { ...object, status: { ...object.status, conditions, images: undefined } }
}

/** Annotations are left out: `kubectl apply` stores the whole object in one. */
function identityOf({ apiVersion, kind, metadata }: ApiObject): ApiObject {
  const { namespace, name, uid, resourceVersion, labels } = metadata
  return { apiVersion, kind, metadata: { namespace, name, uid, resourceVersion, labels } }
}

/** The fields that the node needs of an object that it may not read. */
function summaryOf(resource: string, item: Item, hasNetworkPolicies: boolean): ApiObject | undefined {
  if (resource === 'persistentvolumes') return volumeSummary(item.object)
  return resource === 'pods' ? podSummary(item.object, hasNetworkPolicies) : undefined
}

/** NetworkPolicies select pods by labels and name their ports. The ingress proxy checks routes to hostNetwork pods. */
function podSummary(object: ApiObject, hasNetworkPolicies: boolean): ApiObject | undefined {
  const { spec, status: { phase, podIP, podIPs } = {} } = object as unknown as Pod
  if (!spec || !podIP || !(hasNetworkPolicies || spec.hostNetwork)) return undefined
  const { nodeName, hostNetwork, containers, initContainers } = spec
  const portsOf = ({ name, ports, restartPolicy }: Container) => ({ name, ports, restartPolicy })
  return {
    ...identityOf(object),
    spec: { nodeName, hostNetwork, containers: containers.map(portsOf), initContainers: initContainers?.map(portsOf) },
    status: { phase, podIP, podIPs },
  }
}

/** The provisioner must not remove a directory that an administrator's volume points into. */
function volumeSummary(object: ApiObject): ApiObject | undefined {
  const { local, hostPath } = object.spec ?? {}
  const isManual = (local ?? hostPath) !== undefined && localPathNodes(object as PersistentVolume).length === 0
  return isManual ? { ...identityOf(object), spec: { local, hostPath } } : undefined
}

/** A text that changes whenever this object changes which other objects the node sees. Empty for most objects. */
export function grantsOf({ resource, object }: Entry, node: string): string {
  if (resource === 'pods') return podEdges(object).join()
  if (resource === 'persistentvolumes')
    return JSON.stringify([object.spec?.claimRef, volumeSecrets(object as PersistentVolume)])
  if (resource === 'namespaces') return boundSiteOf(object) ?? ''
  const isOwnNode = resource === 'nodes' && object.metadata.name === node
  return isOwnNode ? [siteOf(object), object.metadata.annotations?.[ingressNamespacesAnnotation]].join(' ') : ''
}
