import { isWorkerDisabled, lackOf, lackText } from '../../../../api/object/capabilities.ts'
import { siteOf } from '../../../../api/object/site.ts'
import {
  holdersOf,
  imageBytesFor,
  type ReplicatedVolume,
  type VolumeSpec,
  volumeSupportAnnotation,
} from '../../../../api/object/volume-kind.ts'
import type { Node, PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import { quantityValue } from '../../../../api/schema/quantity.ts'
import { isEligibleNode } from '../../object/eligible-node.ts'
import { nameOf, uidOf } from '../../object/meta.ts'
import { modeOfClass, volumeHandleOf, volumeSupportOf } from '../../object/replicated-volume.ts'
import {
  becomesFolder,
  classOf,
  mayBecomeFolder,
  requestedSize,
  selectedNodeAnnotation,
} from '../../object/volume-match.ts'
import type { StorageView } from '../framework/snapshot.ts'
import type { PodInfo } from '../model/node-info.ts'
import { type Filter, type PodRejection, type Rejection, temporary, unresolvable } from './filter.ts'
import { chooseVolumes, claimsOf } from './volume.ts'

/** The Volumes that the pod mounts directly. */
export function replicatedVolumesOf(info: PodInfo, storage: StorageView): ReplicatedVolume[] | PodRejection {
  const volumes = boundVolumesOf(info, storage)
  return 'reason' in volumes ? volumes : volumes.filter(({ spec }) => !spec.share)
}

function boundVolumesOf(info: PodInfo, storage: StorageView): ReplicatedVolume[] | PodRejection {
  const claims = claimsOf(info, storage)
  if ('reason' in claims) return claims
  const volumes: ReplicatedVolume[] = []
  for (const name of new Set(claims.bound.flatMap((bound) => volumeHandleOf(bound) ?? []))) {
    const volume = storage.replicated?.(name)
    if (!volume || volume.status.purged) return { reason: `the Volume "${name}" was not found`, isTemporary: !volume }
    volumes.push(volume)
  }
  return volumes
}

/** A pod runs only on the primary of its `copied` and `mirrored` volumes. */
export const volumePrimary: Filter = {
  name: 'VolumePrimary',
  prepare(info, snapshot) {
    const volumes = replicatedVolumesOf(info, snapshot.storage)
    if ('reason' in volumes) return volumes
    if (volumes.length === 0) return undefined
    // A branch does not know the dead primary's node.
    const reject = volumes.some(({ status }) => !snapshot.node(status.primary)) ? temporary : unresolvable
    return ({ name }) => {
      if (volumes.some(({ status }) => status.primary !== name))
        return reject("node(s) were not the primary of the pod's volumes")
      return volumes.some(({ status }) => status.handover) ? temporary('node(s) were handing a volume over') : undefined
    }
  },
}

/** A pod with a shared volume runs on any server of the volume's site that can mount it. */
export const volumeShare: Filter = {
  name: 'VolumeShare',
  prepare(info, snapshot) {
    const volumes = boundVolumesOf(info, snapshot.storage)
    const shared = 'reason' in volumes ? [] : volumes.filter(({ spec }) => spec.share)
    if (shared.length === 0) return undefined
    // A branch does not know the dead primary's node.
    const holders = shared.map(({ status }) =>
      holdersOf(status)
        .map((name) => snapshot.node(name))
        .find(Boolean),
    )
    return ({ node }) => {
      if (holders.some((holder) => !holder || siteOf(holder.node) !== siteOf(node)))
        return unresolvable("node(s) were not in the site of the pod's shared volume")
      return volumeSupportOf(node).shares
        ? undefined
        : unresolvable('node(s) could not mount a shared volume (see skein check)')
    }
  },
}

interface NewImage extends Pick<VolumeSpec, 'mode' | 'sizeBytes'> {
  claim: PersistentVolumeClaim
  isOptional: boolean
}

/** The images that a node would have to create for these unbound PVCs. */
function newImages(waiting: readonly PersistentVolumeClaim[], node: Node, storage: StorageView): NewImage[] {
  const existing = chooseVolumes(waiting, node, storage)
  return waiting.flatMap((claim) => {
    const mode = modeOfClass(storage.storageClass(classOf(claim)))
    const begun = storage.replicated?.(`pvc-${uidOf(claim)}`)
    if (!mode || becomesFolder(claim) || existing?.get(claim) || begun?.status.primary === nameOf(node)) return []
    // While a node is selected, the provisioner may be creating the Volume.
    const isOptional = mayBecomeFolder(claim) && !begun && !claim.metadata?.annotations?.[selectedNodeAnnotation]
    return { claim, mode, sizeBytes: quantityValue(requestedSize(claim)), isOptional }
  })
}

/**
 * New `copied` and `mirrored` volumes need a node that supports them and has room for all of them. A PVC that is protected only
 * by default accepts any other node too, and becomes a folder there, unless a passing state of a server is the reason.
 */
export const volumeRoom: Filter = {
  name: 'VolumeRoom',
  prepare(info, { storage, nodes }) {
    const claims = claimsOf(info, storage)
    if ('reason' in claims) return undefined
    const { waiting } = claims
    if (!waiting.some((claim) => modeOfClass(storage.storageClass(classOf(claim))))) return undefined
    const allowsFolders =
      waiting.some(mayBecomeFolder) &&
      !nodes.some(({ node }) => isEligibleNode(info.pod, node) && mayHoldLater(node, newImages(waiting, node, storage)))
    return ({ node }) =>
      roomRejection(
        node,
        newImages(waiting, node, storage).filter(({ isOptional }) => !(isOptional && allowsFolders)),
      )
  },
}

/** Whether the server has yet to report its support, or could hold the images but is down, cordoned or under pressure. */
function mayHoldLater(node: Node, images: readonly NewImage[]): boolean {
  const lack = lackOf(node, 'volume-holder')
  if (lack === 'role' || isWorkerDisabled(node)) return false
  if (lack || !node.metadata?.annotations?.[volumeSupportAnnotation]) return true
  const { unschedulable, taints = [] } = node.spec ?? {}
  const isUnavailable = unschedulable || taints.some(({ key }) => key.startsWith('node.kubernetes.io/'))
  return isUnavailable && !roomRejection(node, images)
}

/** The PVCs that become folders on this node, each with the reason. One folder ties the pod to the node, so it is all or none. */
export function foldersOn(
  waiting: readonly PersistentVolumeClaim[],
  node: Node,
  storage: StorageView,
): Map<PersistentVolumeClaim, string> {
  const images = newImages(waiting, node, storage)
  if (!roomRejection(node, images)) return new Map()
  const { modes, freeBytes } = volumeSupportOf(node)
  const reason =
    modes.length > 0
      ? `the pod's volumes need ${bytesFor(images) / 2 ** 20}Mi, and ${nameOf(node)} has room for ${Math.floor(freeBytes / 2 ** 20)}Mi`
      : (lackText(node, 'volume-holder') ??
        `${nameOf(node)} does not support replicated volumes (see skein check there)`)
  return new Map(images.filter(({ isOptional }) => isOptional).map(({ claim }) => [claim, reason]))
}

const bytesFor = (images: readonly Pick<VolumeSpec, 'sizeBytes'>[]): number =>
  images.reduce((sum, image) => sum + imageBytesFor(image), 0)

export function roomRejection(
  node: Node,
  images: readonly Pick<VolumeSpec, 'mode' | 'sizeBytes'>[],
): Rejection | undefined {
  const { modes, freeBytes } = volumeSupportOf(node)
  const unsupported = images.find(({ mode }) => !modes.includes(mode))
  if (unsupported) return supportRejection(node, unsupported.mode)
  return bytesFor(images) > freeBytes ? unresolvable('node(s) did not have enough free storage') : undefined
}

function supportRejection(node: Node, mode: VolumeSpec['mode']): Rejection {
  const lack = lackOf(node, 'volume-holder')
  if (lack === 'role') return unresolvable(`node(s) were edge nodes, which hold no ${mode} volumes`)
  if (lack) return unresolvable('node(s) did not run the feature volume-holder (see skein status)')
  if (!node.metadata?.annotations?.[volumeSupportAnnotation] && !isWorkerDisabled(node))
    return temporary(`node(s) were still preparing for ${mode} volumes`)
  return unresolvable(`node(s) did not support ${mode} volumes (see skein check)`)
}
