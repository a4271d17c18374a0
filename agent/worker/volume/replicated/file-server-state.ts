import type { Container } from '../../../../api/schema/generated/types/core-v1.ts'
import type { VolumePath } from '../driver/volume-path.ts'

/**
 * The subPath for the recovery records of a shared volume's file server. It is in the volume's image, but beside the
 * files. Mirrors and copies therefore have it, while clients and backups do not see it.
 */
export const fileServerState = '.file-server'

/** The directory in which a subPath is resolved. */
export function subPathRoot(volume: VolumePath, subPath: string, { securityContext }: Container): string {
  // With this capability, a container can already open every file of the image by its handle.
  const opensByHandle = securityContext?.capabilities?.add?.includes('DAC_READ_SEARCH')
  if (subPath !== fileServerState || !opensByHandle) return volume.path
  if (volume.imageTop) return volume.imageTop()
  throw new Error("the file server needs a copied or mirrored volume, because it would expose the host's other files")
}
