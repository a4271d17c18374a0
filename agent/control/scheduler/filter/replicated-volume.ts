import { lackOf } from '../../../../api/object/capabilities.ts'
import { imageBytesFor, type ReplicatedVolume, type VolumeSpec } from '../../../../api/object/volume-kind.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { quantityValue } from '../../../../api/schema/quantity.ts'
import { uidOf } from '../../object/meta.ts'
import { modeOfClass, volumeHandleOf, volumeSupportOf } from '../../object/replicated-volume.ts'
import { classOf, requestedSize } from '../../object/volume-match.ts'
import type { StorageView } from '../framework/snapshot.ts'
import type { PodInfo } from '../model/node-info.ts'
import { type Filter, type PodRejection, type Rejection, unresolvable } from './filter.ts'
import { chooseVolumes, claimsOf } from './volume.ts'

/** The Volumes behind the pod's bound PVCs. */
export function replicatedVolumesOf(info: PodInfo, storage: StorageView): ReplicatedVolume[] | PodRejection {
  const claims = claimsOf(info, storage)
  if ('reason' in claims) return claims
  const volumes: ReplicatedVolume[] = []
  for (const name of new Set(claims.bound.flatMap((bound) => volumeHandleOf(bound) ?? []))) {
    const volume = storage.replicated?.(name)
    if (!volume || volume.status.purged) return { reason: `the Volume "${name}" was not found` }
    volumes.push(volume)
  }
  return volumes
}

/** A pod runs only on the primary of its `copied` and `mirrored` volumes. */
export const volumePrimary: Filter = {
  name: 'VolumePrimary',
  prepare(info, { storage }) {
    const volumes = replicatedVolumesOf(info, storage)
    if ('reason' in volumes) return volumes
    if (volumes.length === 0) return undefined
    return ({ name }) => {
      if (volumes.some(({ status }) => status.primary !== name))
        return unresolvable("node(s) were not the primary of the pod's volumes")
      return volumes.some(({ status }) => status.handover)
        ? unresolvable('node(s) were handing a volume over')
        : undefined
    }
  },
}

/** New `copied` and `mirrored` volumes need a node that supports them and has room for all of them. */
export const volumeRoom: Filter = {
  name: 'VolumeRoom',
  prepare(info, { storage }) {
    const claims = claimsOf(info, storage)
    if ('reason' in claims) return undefined
    const wanted = claims.waiting.flatMap((claim) => {
      const mode = modeOfClass(storage.storageClass(classOf(claim)))
      return mode ? [{ claim, mode, sizeBytes: quantityValue(requestedSize(claim)) }] : []
    })
    if (wanted.length === 0) return undefined
    return ({ name, node }) => {
      const existing = chooseVolumes(claims.waiting, node, storage)
      const missing = wanted.filter(
        ({ claim }) => !existing?.get(claim) && storage.replicated?.(`pvc-${uidOf(claim)}`)?.status.primary !== name,
      )
      return roomRejection(node, missing)
    }
  },
}

export function roomRejection(
  node: Node,
  images: readonly Pick<VolumeSpec, 'mode' | 'sizeBytes'>[],
): Rejection | undefined {
  const { modes, freeBytes } = volumeSupportOf(node)
  const unsupported = images.find(({ mode }) => !modes.includes(mode))
  if (unsupported) return unresolvable(unsupportedText(node, unsupported.mode))
  const neededBytes = images.reduce((sum, { sizeBytes }) => sum + imageBytesFor(sizeBytes), 0)
  return neededBytes > freeBytes ? unresolvable('node(s) did not have enough free storage') : undefined
}

function unsupportedText(node: Node, mode: VolumeSpec['mode']): string {
  const lack = lackOf(node, 'volume-holder')
  if (lack === 'role') return `node(s) were edge nodes, which hold no ${mode} volumes`
  if (lack) return 'node(s) did not run the feature volume-holder (see skein status)'
  return `node(s) did not support ${mode} volumes (see skein check)`
}
