/** What the scheduler and the volume controllers both read about `copied` and `mirrored` volumes. */
import { hasCapability } from '../../../api/object/capabilities.ts'
import {
  type VolumeMode,
  type VolumeSupport,
  volumeDriver,
  volumeSupportAnnotation,
} from '../../../api/object/volume-kind.ts'
import type { Node, PersistentVolume } from '../../../api/schema/generated/types/core-v1.ts'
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
  const { modes, freeBytes, storageNetwork, shares } = jsonAnnotation(node, volumeSupportAnnotation)
  if (!Array.isArray(modes) || typeof freeBytes !== 'number') return { modes: [], freeBytes: 0 }
  return {
    modes,
    freeBytes,
    ...(typeof storageNetwork === 'string' && { storageNetwork }),
    ...(shares === true && { shares }),
  }
}

/** Identifies the node's local network by its router, if site discovery has recorded one. */
export function networkOf(node: Node): string | undefined {
  const { router } = jsonAnnotation(node, 'skein.local/site-assignment')
  return typeof router === 'string' ? router : undefined
}

function jsonAnnotation(node: Node, name: string): Record<string, unknown> {
  try {
    return JSON.parse(node.metadata?.annotations?.[name] ?? '{}') ?? {}
  } catch {
    // Somebody edited the annotation. It counts as absent.
    return {}
  }
}
