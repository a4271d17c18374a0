import { isWorkerDisabled, lackOf, staysOn } from '../../../../api/object/capabilities.ts'
import { siteOf } from '../../../../api/object/site.ts'
import {
  holdersOf,
  type ImageNeeds,
  type ReplicatedVolume,
  roomBytesFor,
  supportsImage,
  volumeSupportAnnotation,
} from '../../../../api/object/volume-kind.ts'
import type { Node, PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import { quantityValue } from '../../../../api/schema/quantity.ts'
import { nameOf, uidOf } from '../../object/meta.ts'
import {
  arePartners,
  imageNeedsOf,
  modeOfClass,
  volumeHandleOf,
  volumeSupportOf,
} from '../../object/replicated-volume.ts'
import { classOf, isProtectedByDefault, requestedSize } from '../../object/volume-match.ts'
import type { StorageView } from '../framework/snapshot.ts'
import type { NodeInfo, PodInfo } from '../model/node-info.ts'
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

interface NewImage extends ImageNeeds {
  claim: PersistentVolumeClaim
}

/** The images that a node would have to create for these unbound PVCs. */
export function newImages(waiting: readonly PersistentVolumeClaim[], node: Node, storage: StorageView): NewImage[] {
  const existing = chooseVolumes(waiting, node, storage)
  return waiting.flatMap((claim) => {
    const mode = modeOfClass(storage.storageClass(classOf(claim)))
    const begun = storage.replicated?.(`pvc-${uidOf(claim)}`)
    if (!mode || existing?.get(claim) || begun?.status.primary === nameOf(node)) return []
    return { claim, mode, sizeBytes: quantityValue(requestedSize(claim)), ...imageNeedsOf(claim) }
  })
}

const folderAdvice = 'create the PVC with the class local-path'

/** New `copied` and `mirrored` volumes need a node that supports them and has room for all of them. */
export const volumeRoom: Filter = {
  name: 'VolumeRoom',
  prepare(info, { storage, nodes }) {
    const claims = claimsOf(info, storage)
    if ('reason' in claims) return undefined
    const { waiting } = claims
    if (!waiting.some((claim) => modeOfClass(storage.storageClass(classOf(claim))))) return undefined
    return ({ node }) => {
      const images = newImages(waiting, node, storage)
      const defaulted = images.filter(({ claim }) => isProtectedByDefault(claim))
      return roomRejection(node, images) ?? mirrorRejection(node, defaulted, nodes)
    }
  },
}

/**
 * A default PVC waits if no other server of the site could hold its mirror. It does not wait for a server that is down, because a
 * folder would not either. No node offers mirrors before the upgrade from release 0.6.0 is confirmed.
 */
function mirrorRejection(node: Node, images: readonly ImageNeeds[], nodes: readonly NodeInfo[]): Rejection | undefined {
  if (images.length === 0 || !volumeSupportOf(node).modes.includes('mirrored')) return undefined
  const rejections: Rejection[] = []
  for (const { node: other } of nodes) {
    if (!arePartners(node, other)) continue
    const rejection = staysOn(other) && !lackOf(other, 'volume-holder') && roomRejection(other, images)
    if (!rejection) return undefined
    rejections.push(rejection)
  }
  if (rejections.length === 0) return undefined
  const remedy = `check the free disk space and skein check on the site's other servers or ${folderAdvice}`
  return (
    rejections.find(({ isTemporary }) => isTemporary) ??
    unresolvable(`node(s) had no second server for the volume's mirror (${remedy})`)
  )
}

export function roomRejection(node: Node, images: readonly ImageNeeds[]): Rejection | undefined {
  const support = volumeSupportOf(node)
  if (!images.every((image) => supportsImage(support, image))) return supportRejection(node)
  const neededBytes = images.reduce((sum, image) => sum + roomBytesFor(image), 0)
  if (neededBytes <= support.freeBytes) return undefined
  const remedy = `free disk space or see skein volumes purge or ${folderAdvice}`
  const size = `${Math.ceil(neededBytes / 2 ** 20)}Mi`
  return unresolvable(`node(s) did not have enough free storage for ${size} (${remedy})`)
}

function supportRejection(node: Node): Rejection {
  const lack = lackOf(node, 'volume-holder')
  if (lack === 'role') return unresolvable(`node(s) were edge nodes and hold no replicated volumes (${folderAdvice})`)
  if (lack) return unresolvable(`node(s) did not run the feature volume-holder (see skein status or ${folderAdvice})`)
  if (!node.metadata?.annotations?.[volumeSupportAnnotation] && !isWorkerDisabled(node))
    return temporary('node(s) were still preparing for replicated volumes')
  return unresolvable(`node(s) did not support the replicated volume (see skein check or ${folderAdvice})`)
}
