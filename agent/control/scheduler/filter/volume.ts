import { provisionsFolders } from '../../../../api/object/local-path.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../../api/schema/generated/types/storage-v1.ts'
import { compareQuantities } from '../../../../api/schema/quantity.ts'
import { isDeleting, nameOf, namespaceOf } from '../../object/meta.ts'
import { claimNameOf, claimNamesOf, ephemeralOwnerError } from '../../object/pod-pvcs.ts'
import { labelPredicate } from '../../object/selector.ts'
import {
  classOf,
  findVolume,
  isInAllowedTopology,
  isOnNode,
  noProvisioner,
  requestedSize,
  selectedNodeAnnotation,
  waitsForConsumer,
} from '../../object/volume-match.ts'
import type { Snapshot, StorageView } from '../framework/snapshot.ts'
import type { PodInfo } from '../model/node-info.ts'
import { type Filter, type PodRejection, resolvable, unresolvable } from './filter.ts'

/** Source: k8s.io/kubernetes/pkg/scheduler/framework/plugins/volumebinding. */

/** A pod's claims by what has to be done about them. */
interface PodClaims {
  bound: PersistentVolume[]
  /** Bound once the pod has a node. */
  waiting: PersistentVolumeClaim[]
}

export function claimsOf({ pod }: PodInfo, storage: StorageView): PodClaims | PodRejection {
  const claims: PodClaims = { bound: [], waiting: [] }
  for (const volume of pod.spec?.volumes ?? []) {
    const name = claimNameOf(pod, volume)
    if (name === undefined) continue
    const claim = storage.claim(namespaceOf(pod), name)
    const isEphemeral = volume.ephemeral !== undefined
    if (!claim && isEphemeral) {
      return { reason: `waiting for ephemeral volume controller to create the persistentvolumeclaim "${name}"` }
    }
    if (!claim) return { reason: `persistentvolumeclaim "${name}" not found` }
    const stranger = isEphemeral ? ephemeralOwnerError(pod, claim) : undefined
    if (stranger !== undefined) return { reason: stranger }
    if (isDeleting(claim)) return { reason: `persistentvolumeclaim "${name}" is being deleted` }
    if (claim.status?.phase === 'Lost') {
      return {
        reason: `persistentvolumeclaim "${name}" bound to non-existent persistentvolume "${claim.spec?.volumeName}"`,
      }
    }
    const bound = claim.spec?.volumeName ? storage.volume(claim.spec.volumeName) : undefined
    if (bound && claim.status?.phase === 'Bound') claims.bound.push(bound)
    // One that names its volume waits for nobody: it gets that one or none.
    else if (!claim.spec?.volumeName && waitsForConsumer(storage.storageClass(classOf(claim))))
      claims.waiting.push(claim)
    else return { reason: 'pod has unbound immediate PersistentVolumeClaims' }
  }
  return claims
}

export const volumeBinding: Filter = {
  name: 'VolumeBinding',
  prepare(info, { storage }) {
    const claims = claimsOf(info, storage)
    if ('reason' in claims) return claims
    if (claims.bound.length + claims.waiting.length === 0) return undefined
    return ({ node }) => {
      if (!claims.bound.every((volume) => isOnNode(volume, node))) {
        return unresolvable("node(s) didn't match PersistentVolume's node affinity")
      }
      const choice = chooseVolumes(claims.waiting, node, storage)
      if (!choice) return unresolvable("node(s) didn't find available persistent volumes to bind")
      const isShort = [...choice].some(([claim, volume]) => volume === null && !hasRoom(claim, node, storage))
      return isShort ? unresolvable('node(s) did not have enough free storage') : undefined
    }
  },
}

/** For each unbound PVC, the PV that it gets on the node, or null if one must be provisioned there. */
export type VolumeChoice = Map<PersistentVolumeClaim, PersistentVolume | null>

/** Undefined if any PVC cannot be satisfied on this node. */
export function chooseVolumes(
  waiting: readonly PersistentVolumeClaim[],
  node: Node,
  storage: StorageView,
): VolumeChoice | undefined {
  const choice: VolumeChoice = new Map()
  const taken = new Set<string>()
  const bySize = [...waiting].sort((a, b) => compareQuantities(requestedSize(a), requestedSize(b)))
  for (const claim of bySize) {
    const volume = findVolume(claim, storage.volumes(), node, taken)
    if (volume) {
      taken.add(nameOf(volume))
      choice.set(claim, volume)
    } else if (canProvision(claim, storage.storageClass(classOf(claim)), node)) choice.set(claim, null)
    else return undefined
  }
  return choice
}

function hasRoom(claim: PersistentVolumeClaim, node: Node, storage: StorageView): boolean {
  const capacities = storage.capacities?.(storage.storageClass(classOf(claim))!)
  if (capacities === undefined) return true
  return capacities.some(({ nodeTopology, capacity = '0', maximumVolumeSize = capacity }) => {
    const isReached = nodeTopology !== undefined && labelPredicate(nodeTopology)(node.metadata?.labels)
    return isReached && compareQuantities(maximumVolumeSize, requestedSize(claim)) >= 0
  })
}

function canProvision(claim: PersistentVolumeClaim, storageClass: StorageClass | undefined, node: Node): boolean {
  if (!storageClass?.provisioner || storageClass.provisioner === noProvisioner) return false
  // A driver that is at work for one node takes that back itself. A node that is gone cannot, for its own folders.
  const selected = claim.metadata?.annotations?.[selectedNodeAnnotation] ?? nameOf(node)
  if (selected !== nameOf(node) && !provisionsFolders(storageClass.provisioner)) return false
  return isInAllowedTopology(storageClass, node)
}

/** The PVCs that must be bound before the pod is. */
export function waitingClaims(info: PodInfo, snapshot: Snapshot): PersistentVolumeClaim[] {
  const claims = claimsOf(info, snapshot.storage)
  return 'reason' in claims ? [] : claims.waiting
}

/** A ReadWriteOncePod PVC is not given to a second pod. Source: plugins/volumerestrictions. */
export const volumeRestrictions: Filter = {
  name: 'VolumeRestrictions',
  prepare(info, snapshot) {
    const namespace = namespaceOf(info.pod)
    const exclusive = claimNamesOf(info.pod).filter((name) =>
      snapshot.storage.claim(namespace, name)?.spec?.accessModes?.includes('ReadWriteOncePod'),
    )
    if (exclusive.length === 0) return undefined
    const reason = 'node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode'
    const isUsed = snapshot.nodes.some(({ pods }) =>
      [...pods.values()].some(
        (other) =>
          namespaceOf(other.pod) === namespace && claimNamesOf(other.pod).some((name) => exclusive.includes(name)),
      ),
    )
    return isUsed ? () => resolvable(reason) : undefined
  },
  looksAround: true,
}

const zoneLabels = [
  'topology.kubernetes.io/zone',
  'topology.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region',
]

/** Volumes of a zone are for nodes of that zone. Source: plugins/volumezone. */
export const volumeZone: Filter = {
  name: 'VolumeZone',
  prepare(info, { storage }) {
    const claims = claimsOf(info, storage)
    if ('reason' in claims) return undefined
    const wanted = claims.bound.flatMap(({ metadata }) =>
      zoneLabels
        .filter((key) => metadata?.labels?.[key] !== undefined)
        .map((key) => ({ key, values: metadata!.labels![key]!.split('__') })),
    )
    if (wanted.length === 0) return undefined
    const rejection = unresolvable('node(s) had no available volume zone')
    return ({ node }) => {
      const labels = node.metadata?.labels ?? {}
      return wanted.every(({ key, values }) => values.includes(labels[key] ?? '')) ? undefined : rejection
    }
  },
}
