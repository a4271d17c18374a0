import { managedAttachAnnotation } from '../../object/attached-volume.ts'
import { capabilitiesAnnotation } from '../../object/capabilities.ts'
import { type EdgeIdentity, edgeLabel, edgeTaint, silentEdgesAnnotation } from '../../object/edge-node.ts'
import { isEqualJson } from '../../object/json-value.ts'
import type { Node } from '../../schema/generated/types/core-v1.ts'
import { changedKeys, changedMetadata, mayNotModify, type NodeWrite, type Restriction } from './node-write.ts'

const hostnameLabel = 'kubernetes.io/hostname'
const platformLabels = ['kubernetes.io/arch', 'kubernetes.io/os', 'beta.kubernetes.io/arch', 'beta.kubernetes.io/os']
const kubeletLabels = new Set([
  hostnameLabel,
  ...platformLabels,
  'beta.kubernetes.io/instance-type',
  'failure-domain.beta.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
  'topology.kubernetes.io/region',
  'topology.kubernetes.io/zone',
])

/** The leader reads these for every pool address or verdict. */
const shortAnnotations = [capabilitiesAnnotation, 'skein.local/networks', 'skein.local/settings', silentEdgesAnnotation]
const maxShortLength = 2048

/** These describe the node itself, or are verified. Others would attract traffic or volumes, or report full peers as dead. */
const edgeAnnotations = new Set([
  'skein.local/shared-flags',
  'skein.local/api-port',
  'skein.local/dns-port',
  'skein.local/host',
  'skein.local/proxy',
  'csi.volume.kubernetes.io/nodeid',
  'skein.local/unlocked-by',
  managedAttachAnnotation,
  ...shortAnnotations,
])

const prefixOf = (key: string) => key.slice(0, Math.max(0, key.indexOf('/')))
const isIn = (key: string, ...domains: string[]) => domains.some((one) => `.${prefixOf(key)}`.endsWith(`.${one}`))
const isReserved = (key: string) => isIn(key, 'kubernetes.io', 'k8s.io', 'skein.local')

/** A node may write only its own Node, and not the fields by which administrators keep pods away from it. */
export const restrictNode: Restriction = (write) => {
  const { node, edge, operation, object, current } = write
  const { name } = (current ?? object)!.metadata
  if (name !== node) return `is not allowed to modify node "${name}"`
  // It would register again without its taints.
  if (operation === 'DELETE') return 'is not allowed to delete its Node'
  return edge ? restrictEdge(write, edge) : restrictKubelet(write)
}

const changed = ({ current, object }: NodeWrite, field: 'labels' | 'annotations') =>
  changedKeys(current?.metadata[field], object!.metadata[field])

function restrictKubelet(write: NodeWrite): string | undefined {
  const { current, object } = write
  if (current && !isEqualJson(current.spec?.taints ?? [], object!.spec?.taints ?? []))
    return 'is not allowed to modify taints'
  if (current && changedMetadata(write).includes('ownerReferences')) return 'is not allowed to modify ownerReferences'
  const isProtected = (key: string) =>
    key === 'skein.local/edge' ||
    (isIn(key, 'kubernetes.io', 'k8s.io') &&
      !kubeletLabels.has(key) &&
      !isIn(key, 'kubelet.kubernetes.io', 'node.kubernetes.io'))
  const annotations = changed(write, 'annotations').filter((key) => isIn(key, 'skein.local'))
  return (
    mayNotModify('labels', changed(write, 'labels').filter(isProtected)) ?? mayNotModify('annotations', annotations)
  )
}

function restrictEdge(
  write: NodeWrite,
  { name, podCidr, secondaryPodCidr, address }: EdgeIdentity,
): string | undefined {
  const [before, after] = [(write.current ?? {}) as Node, write.object as Node]
  // Any label can attract a DaemonSet and its Secrets. CSI drivers need to add their topology.
  const mayLabel = (key: string) => {
    if (key === hostnameLabel) return after.metadata?.labels?.[key] === name
    if (isReserved(key)) return platformLabels.includes(key)
    return /\b(topology|csi)\b/.test(prefixOf(key)) && before.metadata?.labels?.[key] === undefined
  }
  const labels = changed(write, 'labels').filter((key) => !mayLabel(key))
  const annotations = changed(write, 'annotations').filter((key) => !edgeAnnotations.has(key))
  const metadata = changedMetadata(write).filter((key) => key !== 'labels' && key !== 'annotations')
  // A host that cannot carry the second family has one range.
  const podCIDRs = secondaryPodCidr && after.spec?.podCIDRs?.length === 2 ? [podCidr, secondaryPodCidr] : [podCidr]
  const assigned: Record<string, unknown> = { podCIDR: podCidr, podCIDRs }
  const spec = changedKeys(before.spec, after.spec).filter(
    (key) => !(key in assigned && isEqualJson(assigned[key], write.object!.spec?.[key])),
  )
  const meshAddress = ({ status }: Node) => status?.addresses?.find(({ type }) => type === 'InternalIP')?.address
  if (![address, meshAddress(before)].includes(meshAddress(after)))
    return `must have ${address} as its first InternalIP`
  const long = shortAnnotations.find((key) => (after.metadata?.annotations?.[key]?.length ?? 0) > maxShortLength)
  if (long) return `may have at most ${maxShortLength} characters in the annotation ${long}`
  return (
    mayNotModify('labels', labels) ??
    mayNotModify('annotations', annotations) ??
    mayNotModify('metadata', metadata) ??
    mayNotModify('spec', spec)
  )
}

/** Labels and taints a Node that is not marked yet. An administrator may remove the taint afterwards. */
export function markEdgeNode(node: Node): void {
  const metadata = node.metadata!
  if (metadata.labels?.[edgeLabel] === 'true') return
  metadata.labels = { ...metadata.labels, [edgeLabel]: 'true' }
  const others = node.spec?.taints?.filter(({ key, effect }) => key !== edgeTaint.key || effect !== edgeTaint.effect)
  node.spec = { ...node.spec, taints: [...(others ?? []), { ...edgeTaint }] }
}
