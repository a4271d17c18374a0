/** What the scheduler and the volume controllers both read about `copied` and `mirrored` volumes. */
import { hasCapability, isWorkerDisabled } from '../../../api/object/capabilities.ts'
import { isEdgeNode } from '../../../api/object/edge-node.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import { siteOf } from '../../../api/object/site.ts'
import {
  type ImageNeeds,
  imageNeedsAnnotation,
  type VolumeMode,
  type VolumeSupport,
  volumeDriver,
  volumeSupportAnnotation,
} from '../../../api/object/volume-kind.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../api/schema/generated/types/storage-v1.ts'

/** Undefined for the class of another provisioner. */
export function modeOfClass(storageClass: StorageClass | undefined): VolumeMode | undefined {
  if (storageClass?.provisioner !== volumeDriver) return undefined
  return storageClass.parameters?.mode?.trim() === 'mirrored' ? 'mirrored' : 'copied'
}

/** The name of the Volume behind a PersistentVolume, if there is one. */
export function volumeHandleOf(volume: PersistentVolume | undefined): string | undefined {
  const csi = volume?.spec?.csi
  return csi?.driver === volumeDriver ? csi.volumeHandle : undefined
}

export function volumeSupportOf(node: Node): VolumeSupport {
  if (!hasCapability(node, 'volume-holder')) return { modes: [], freeBytes: 0 }
  const { modes, freeBytes, lacksFilesystem, storageNetwork, shares } = jsonAnnotation(node, volumeSupportAnnotation)
  if (!Array.isArray(modes) || typeof freeBytes !== 'number') return { modes: [], freeBytes: 0 }
  return {
    modes,
    freeBytes,
    ...((lacksFilesystem === 'ext4' || lacksFilesystem === 'btrfs') && { lacksFilesystem }),
    ...(typeof storageNetwork === 'string' && { storageNetwork }),
    ...(shares === true && { shares }),
  }
}

/** What the provisioner has said of the PVC's future volume. */
export function imageNeedsOf(claim: PersistentVolumeClaim): Pick<ImageNeeds, 'filesystem' | 'contentBytes'> {
  const { filesystem, contentBytes } = jsonAnnotation(claim, imageNeedsAnnotation)
  return filesystem === 'btrfs' ? {} : { filesystem: 'ext4', contentBytes: Math.max(0, Number(contentBytes) || 0) }
}

const isServer = (node: Node): boolean => !isEdgeNode(node) && !isWorkerDisabled(node)

/** Whether the two nodes are different servers of one site, whatever their state. */
export function arePartners(node: Node, other: Node): boolean {
  const site = siteOf(node)
  const isOther = node.metadata?.name !== other.metadata?.name
  return isOther && site !== undefined && site === siteOf(other) && isServer(node) && isServer(other)
}

/** Identifies the node's local network by its router, if site discovery has recorded one. */
export function networkOf(node: Node): string | undefined {
  const { router } = jsonAnnotation(node, 'skein.local/site-assignment')
  return typeof router === 'string' ? router : undefined
}

function jsonAnnotation({ metadata }: KubernetesObject, name: string): Record<string, unknown> {
  try {
    return JSON.parse(metadata?.annotations?.[name] ?? '{}') ?? {}
  } catch {
    // Somebody edited the annotation. It counts as absent.
    return {}
  }
}
