/** When a namespace may be bound to a site, and unbound. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { siteLabel, siteNamePattern, siteNameRule, siteOf, verdictOf } from '../../../../../api/object/site.ts'
import { type Site, sites } from '../../../../../api/object/site-kind.ts'
import { type ReplicatedVolume, replicatedVolumes, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { nodes, persistentvolumes, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Node, PersistentVolume, Pod, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { matchesNodeSelector } from '../../../../control/object/node-selector.ts'
import { phaseOf } from '../../../../control/object/pod.ts'

type View = Pick<ClusterView, 'get' | 'list'>

const systemNamespaces = ['kube-system', 'kube-public', 'kube-node-lease', 'metallb-system']

/** What `skein protect --all` leaves out. Kubernetes reserves the prefix `kube-`, and a stack's own namespace serves all its sites. */
export const isSystemNamespace = (name: string): boolean =>
  name.startsWith('kube-') || name.startsWith('skein-stack-') || systemNamespaces.includes(name)

/** Its pods run only on the server of `skein up`, which may be in any site, and its volumes have no size that could be enforced. */
export const hasAllNodes = (site: string, all: readonly KubernetesObject[]): boolean =>
  all.length > 0 && all.every((node) => siteOf(node) === site)

const nodesIn = (view: View, site: string): Node[] =>
  (view.list(nodes) as Node[]).filter((node) => siteOf(node) === site)

/** Why the namespace cannot be bound to the site, and what to do. */
export function bindingRefusal(view: View, namespace: string, site: string): string | undefined {
  if (systemNamespaces.includes(namespace))
    return 'it serves the whole cluster: protect the namespace of an application'
  if (!siteNamePattern.test(site)) return `a site's name has ${siteNameRule}`
  const own = nodesIn(view, site)
  const [first, ...others] = [...volumesElsewhere(view, namespace, own), ...podsElsewhere(view, namespace, site, own)]
  return others.length > 0 ? `${first} (and ${others.length} more)` : first
}

/** Manifests may arrive before the site's servers, so a binding to an unknown site only waits. */
export const emptySiteWarning = (view: View, site: string): string | undefined =>
  nodesIn(view, site).length > 0
    ? undefined
    : `the site ${site} has no node yet, so the namespace's pods will wait: check the name with skein site list`

/** A cut-off site does not learn of the change, and would go on deciding what the cluster then decides too. */
export function unbindingRefusal(view: View, site: string): string | undefined {
  const isCutOff = nodesIn(view, site).some((node) => verdictOf(node) === 'cut-off' || verdictOf(node) === 'lost')
  if (!isCutOff || (view.get(sites, '', site)?.object as Site | undefined)?.spec?.lost) return undefined
  return `the site is cut off, and may still run its pods: wait until it is back, or give it up with skein site lost ${site}`
}

export const isExposed = (ingresses: readonly object[], services: readonly Service[]): boolean =>
  ingresses.length > 0 || services.some(({ spec }) => spec?.type === 'LoadBalancer')

/** What a binding means for the clients of an exposed namespace. */
export const addressChange = (site: string): string =>
  `only the nodes of the site ${site} will serve the namespace's Ingresses and LoadBalancer Services, and their addresses may change: check DNS records and port forwarding`

function* podsElsewhere(view: View, namespace: string, site: string, own: Node[]): Generator<string> {
  const isOnlySite = hasAllNodes(site, view.list(nodes))
  for (const pod of view.list(pods, namespace) as Pod[]) {
    if (phaseOf(pod) === 'Succeeded' || phaseOf(pod) === 'Failed') continue
    const { nodeName, nodeSelector } = pod.spec ?? {}
    if (nodeName ? own.some((node) => nameOf(node) === nodeName) : isOnlySite || nodeSelector?.[siteLabel] === site)
      continue
    const where = nodeName ? `is on ${nodeName}, outside the site` : 'could still be scheduled outside the site'
    yield `the pod ${nameOf(pod)} ${where}: stop its workload, or give it the nodeSelector ${siteLabel}=${site}`
  }
}

function* volumesElsewhere(view: View, namespace: string, own: Node[]): Generator<string> {
  for (const { spec, status } of view.list(replicatedVolumes) as unknown as ReplicatedVolume[]) {
    if (spec.claim.namespace !== namespace || status.trashedAt || status.purged) continue
    const outside = [status.primary, status.handover?.to].find(
      (name) => name && !own.some((node) => nameOf(node) === name),
    )
    if (outside)
      yield `the primary of the PVC ${spec.claim.name} is on ${outside}, outside the site: give its workload the nodeSelector ${siteLabel}, which moves the volume`
  }
  for (const { spec, status } of view.list(persistentvolumes) as PersistentVolume[]) {
    if (spec?.claimRef?.namespace !== namespace || status?.phase !== 'Bound' || spec.csi?.driver === volumeDriver)
      continue
    const required = spec.nodeAffinity?.required
    if (required && !own.some((node) => matchesNodeSelector(required, node)))
      yield `no node of the site can mount the PVC ${spec.claimRef.name}: copy its data to a volume in the site, and delete it`
  }
}
