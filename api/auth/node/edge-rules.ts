import { ingressNamespacesAnnotation, listsNamespace } from '../../object/edge-node.ts'
import type { ApiObject } from '../../object/object.ts'
import { boundSiteOf, siteOf } from '../../object/site.ts'
import { namespaces, nodes, secrets } from '../../schema/generated/resources.ts'
import {
  always,
  type Condition,
  isNodeLease,
  isOnNode,
  isOwnLease,
  isOwnName,
  isReferenced,
  type NodeRules,
} from './node-rules.ts'

/** The namespaced custom resources that the ingress proxy reads. */
const routeResources = [
  ...['gateways', 'httproutes', 'grpcroutes', 'tlsroutes', 'referencegrants', 'backendtlspolicies'].map(
    (resource) => `${resource}.gateway.networking.k8s.io`,
  ),
  ...['ingressroutes', 'middlewares', 'tlsoptions'].flatMap((resource) => [
    `${resource}.traefik.io`,
    `${resource}.traefik.containo.us`,
  ]),
]

const isBoundTo = (node: ApiObject | undefined, namespace: ApiObject | undefined): boolean =>
  siteOf(node) !== undefined && boundSiteOf(namespace) === siteOf(node)

const isRouted: Condition = ({ namespace }, { view, node }) => {
  const own = view.get(nodes, '', node)?.object
  return (
    listsNamespace(own, ingressNamespacesAnnotation, namespace) ||
    isBoundTo(own, view.get(namespaces, '', namespace)?.object)
  )
}

const servesIngress: Condition = (_, { view, node }) => {
  const own = view.get(nodes, '', node)?.object
  return (
    Boolean(own?.metadata.annotations?.[ingressNamespacesAnnotation]) ||
    view.list(namespaces).some((one) => isBoundTo(own, one))
  )
}

const needsSecret: Condition = (request, graph) => {
  const { namespace, name } = request
  if (graph.usesSecret(namespace, name, 'active')) return true
  return isRouted(request, graph) && graph.view.get(secrets, namespace, name)?.object.type === 'kubernetes.io/tls'
}

const needsConfigMap: Condition = (request, graph) => {
  const readers = graph.edgeConfigMaps?.get(`${request.namespace}/${request.name}`)
  return isReferenced(request, graph) || readers === 'all' || (readers === 'ingress' && servesIngress(request, graph))
}

/**
 * What an edge node may read. A peer sends it all these objects (api/remote), so it needs neither `list` nor `watch`.
 * A resource comes after those whose objects decide its condition.
 */
export const edgeReads: Record<string, Condition> = {
  nodes: always,
  namespaces: always,
  'networkpolicies.networking.k8s.io': always,
  pods: isOnNode,
  persistentvolumes: ({ name }, graph) => graph.usesVolume(name) || graph.storesVolume(name),
  persistentvolumeclaims: (request, graph) =>
    isReferenced(request, graph) || graph.storesClaim(request.namespace, request.name),
  secrets: needsSecret,
  configmaps: needsConfigMap,
  services: always,
  'endpointslices.discovery.k8s.io': always,
  'servicecidrs.networking.k8s.io': always,
  'leases.coordination.k8s.io': isOwnLease,
  'storageclasses.storage.k8s.io': always,
  'csidrivers.storage.k8s.io': always,
  'csinodes.storage.k8s.io': isOwnName,
  'volumeattachments.storage.k8s.io': isOnNode,
  'runtimeclasses.node.k8s.io': always,
  'resourceclaims.resource.k8s.io': isReferenced,
  'resourceslices.resource.k8s.io': isOnNode,
  'clustertrustbundles.certificates.k8s.io': always,
  'podcertificaterequests.certificates.k8s.io': isOnNode,
  'customresourcedefinitions.apiextensions.k8s.io': ({ name }) => Object.hasOwn(edgeReads, name),
  'upgrades.skein.local': always,
  'ingressclasses.networking.k8s.io': always,
  'gatewayclasses.gateway.networking.k8s.io': always,
  'ingresses.networking.k8s.io': isRouted,
  ...Object.fromEntries(routeResources.map((resource) => [resource, isRouted])),
}

/**
 * Ownership is checked here as well as in NodeRestriction, because a patch is applied before admission: the error of a
 * JSON patch would reveal the fields of another node's pod.
 */
const edgeRequests: NodeRules = {
  nodes: { create: always, 'update patch': isOwnName },
  'nodes/status': { 'update patch': isOwnName },
  pods: { create: always, delete: isOnNode },
  'pods/status': { 'update patch': isOnNode },
  events: { 'create update': always },
  serviceaccounts: { get: isReferenced },
  'serviceaccounts/token': { create: isReferenced },
  'persistentvolumeclaims/status': { 'update patch': isReferenced },
  persistentvolumes: { create: always, 'update delete': ({ name }, graph) => graph.storesVolume(name) },
  'leases.coordination.k8s.io': { create: isNodeLease, 'update patch': isOwnLease },
  'csinodes.storage.k8s.io': { create: always, 'update patch delete': isOwnName },
  'resourceslices.resource.k8s.io': { delete: isOnNode },
  'podcertificaterequests.certificates.k8s.io': { create: always },
}

/** Everything that an edge node may do. */
export const edgeRules: NodeRules = {
  ...edgeRequests,
  ...Object.fromEntries(
    Object.entries(edgeReads).map(([resource, get]) => [resource, { ...edgeRequests[resource], get }]),
  ),
}
