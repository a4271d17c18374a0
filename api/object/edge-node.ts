import type { KubernetesObject } from './object.ts'
import type { UserInfo } from './user.ts'

/** The label of an edge node's Node object, with the value `true`. */
export const edgeLabel = 'skein.local/edge'
export const edgeTaint = { key: edgeLabel, value: 'true', effect: 'NoSchedule' } as const
/** On a Node: the namespaces whose TLS Secrets the ingress proxy of this edge node gets. */
export const ingressNamespacesAnnotation = 'skein.local/ingress-namespaces'
/** On a Node: the namespaces in which this edge node may create mirror pods. */
export const mirrorNamespacesAnnotation = 'skein.local/mirror-namespaces'
/**
 * On a Node: the edge nodes among its neighbours that are silent. Edge nodes write it too, so it is kept apart from the
 * reports about full peers, which fencing and branches trust.
 */
export const silentEdgesAnnotation = 'skein.local/silent-edge-nodes'

export function silentEdgesOf(node: KubernetesObject | undefined): string[] {
  return node?.metadata?.annotations?.[silentEdgesAnnotation]?.split(',').filter(Boolean) ?? []
}

const nodePrefix = 'system:node:'
const nodesGroup = 'system:nodes'
const edgeNodesGroup = 'skein:edge-nodes'

/** What the membership says about an edge node. The node itself has no say in it. */
export interface EdgeIdentity {
  name: string
  podCidr: string
  /** In a dual-stack cluster. */
  secondaryPodCidr?: string
  /** Its address in the mesh, which is its first InternalIP. */
  address: string
}

export function edgeUser({ name, podCidr, secondaryPodCidr, address }: EdgeIdentity): UserInfo {
  return {
    name: nodePrefix + name,
    groups: [nodesGroup, edgeNodesGroup, 'system:authenticated'],
    extra: { 'skein/pod-cidr': secondaryPodCidr ? [podCidr, secondaryPodCidr] : [podCidr], 'skein/address': [address] },
  }
}

/** Undefined if the user is not a node. */
export function nodeNameOf({ name, groups }: UserInfo): string | undefined {
  return name.startsWith(nodePrefix) && groups.includes(nodesGroup) ? name.slice(nodePrefix.length) : undefined
}

/** Undefined if the user is not an edge node. */
export function edgeIdentityOf(user: UserInfo): EdgeIdentity | undefined {
  const name = nodeNameOf(user)
  if (name === undefined || !user.groups.includes(edgeNodesGroup)) return undefined
  const [podCidr = '', secondaryPodCidr] = user.extra?.['skein/pod-cidr'] ?? []
  return { name, podCidr, secondaryPodCidr, address: user.extra?.['skein/address']?.[0] ?? '' }
}

/** Whether an annotation of the Node, a comma-separated list, contains the namespace. */
export function listsNamespace(node: KubernetesObject | undefined, annotation: string, namespace: string): boolean {
  const listed = node?.metadata?.annotations?.[annotation]?.split(',') ?? []
  return namespace !== '' && listed.some((one) => one.trim() === namespace)
}

export const isEdgeNode = ({ metadata }: KubernetesObject): boolean => metadata?.labels?.[edgeLabel] === 'true'

export type EdgeReaders = 'all' | 'ingress'
/** The ConfigMaps that the components of edge nodes follow, by `NAMESPACE/NAME`. */
export type EdgeConfigMaps = ReadonlyMap<string, EdgeReaders>
