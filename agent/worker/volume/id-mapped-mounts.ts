import { closeSync, constants, openSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Mount } from '../container-config/configuration.ts'
import { bindTree } from '../host/mount.ts'
import { containerdHeaders, type RuntimeConnection } from '../runtime/connection.ts'
import { createMountPoint } from './filesystem/sub-path.ts'

/**
 * The same mounts for a container whose pod has users of its own: files belong to the same ids inside as outside, as with
 * upstream's idmap mounts. containerd does so from 2.0 on; before, all files would be nobody's.
 * @param folder holds the mount points of one container, as `releaseSubPaths` looks for them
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
