import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { isMountPoint } from '../../../../mesh/removal/mount-id.ts'
import type { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { mount, mountFlags } from '../../host/mount.ts'

/**
 * Mounts a tmpfs; returns false if one is already mounted. As upstream, swap is disabled if the kernel supports that
 * (6.4 and later).
 */
export function mountTmpfs(folder: string, options: string): boolean {
  if (isMountPoint(folder)) return false
  const flags = mountFlags.noSuid | mountFlags.noDev
  try {
    mount('tmpfs', folder, 'tmpfs', flags, `${options},noswap`)
  } catch {
    mount('tmpfs', folder, 'tmpfs', flags, options)
  }
  return true
}

/**
 * Prepares a tmpfs directory for content that must not reach a disk. Older releases wrote it to disk: such a directory
 * stays while running containers use it, and moves to tmpfs when the pod's next container is created.
 * @param own contains the pods' directories
 * @param folder `UID/volumes/NAME` below it
 */
export async function openTmpfsDirectory(own: OwnDirectory, folder: string): Promise<void> {
  const path = join(own.path, folder)
  await mkdir(path, { recursive: true, mode: 0o755 })
  if (isMountPoint(path)) return
  const left = await readdir(path)
  if (left.length > 0 && isMountedElsewhere(folder)) return
  for (const name of left) await own.remove(join(path, name))
  mountTmpfs(path, 'mode=0755')
}

/** Whether the directory or something in it is mounted in another mount namespace, such as a container's. */
function isMountedElsewhere(folder: string): boolean {
  const seen = new Set([readlinkSync('/proc/self/ns/mnt')])
  for (const pid of readdirSync('/proc')) {
    if (!/^\d+$/.test(pid)) continue
    try {
      const namespace = readlinkSync(`/proc/${pid}/ns/mnt`)
      if (seen.has(namespace)) continue
      seen.add(namespace)
      // The fourth field is what is mounted, from the root of its file system.
      const sources = readFileSync(`/proc/${pid}/mountinfo`, 'utf8').split('\n')
      if (sources.some((line) => `${line.split(' ')[3]}/`.includes(`/${folder}/`))) return true
    } catch {
      // The process has exited.
    }
  }
  return false
}
