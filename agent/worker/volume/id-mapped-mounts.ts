import { closeSync, constants, openSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { bindTree } from '../host/mount.ts'
import { containerdHeaders, type RuntimeConnection } from '../runtime/connection.ts'
import type { Mount } from '../runtime/cri-types.ts'
import { createMountPoint } from './filesystem/sub-path.ts'

/**
 * Converts a container's mounts to ID-mapped mounts for a pod with a user namespace, so that files have the same IDs
 * inside as outside. containerd does this itself only from 2.0; without it all files would belong to `nobody`.
 * @param folder contains one container's mount points, where `releaseSubPaths` expects them
 */
export async function mapMounts(
  { tasks }: RuntimeConnection,
  mounts: readonly Mount[],
  { folder, attempt, sandboxId }: { folder: string; attempt: number; sandboxId: string },
): Promise<Mount[]> {
  const { process } = await tasks.get({ containerId: sandboxId }, { headers: containerdHeaders, timeoutMs: 10_000 })
  const users = openSync(`/proc/${process!.pid}/ns/user`, constants.O_RDONLY)
  try {
    return mounts.map((mount, index) => {
      const target = join(folder, `${attempt}-${index}`)
      createMountPoint(target, statSync(mount.hostPath!).isDirectory())
      bindTree(mount.hostPath!, target, { userNamespace: users })
      return { ...mount, hostPath: target }
    })
  } finally {
    closeSync(users)
  }
}
