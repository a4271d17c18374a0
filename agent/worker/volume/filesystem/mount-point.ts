/** Places where others mount for a pod. What is mounted there is never looked at from this thread: its server may be gone. */

import { existsSync, lstatSync, readdirSync, rmdirSync, unlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { withUsualPriority } from '../../../../mesh/thread/priority.ts'
import { mountsBelow } from '../../host/mount.ts'

/** @param path resolved */
export const isMounted = (path: string): boolean => mountsBelow([dirname(path)]).includes(path)

/**
 * Removes an empty mount point, and the folders above it that are empty then, below `top`. False where it holds data,
 * which stays. Throws while something is mounted there.
 */
export function removeMountPoint(path: string, top: string): boolean {
  if (isMounted(path) || mountsBelow([path]).length > 0) throw new Error(`${path} is still mounted`)
  const stat = lstatSync(path, { throwIfNoEntry: false })
  if (stat?.isFile() && stat.size > 0) return false
  if (stat?.isDirectory() === false) unlinkSync(path)
  for (let folder = path; folder.startsWith(`${top}/`); folder = dirname(folder)) {
    try {
      rmdirSync(folder)
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code === 'ENOTEMPTY') return folder !== path
      if (code !== 'ENOENT') throw error
    }
  }
  return true
}

/** And removes the mount points. While a server is gone the kernel may hold even a lazy unmount: this rejects after a minute then. */
export async function unmountAllIn(folder: string, top: string): Promise<void> {
  for (const name of existsSync(folder) ? readdirSync(folder) : []) {
    const target = join(folder, name)
    // Lazily, without the helper and without resolving the path: each of them would ask the server.
    while (isMounted(target)) await runHostCommand(['umount', '-l', '-i', '-c', target], 60_000)
    removeMountPoint(target, top)
  }
}

/** Runs a program of the host that may wait for a server or a disk. Throws with what it said. */
export async function runHostCommand(command: string[], timeoutMs: number): Promise<void> {
  // In a group of its own: mount(8) leaves the waiting to a child.
  const child = withUsualPriority(() =>
    Bun.spawn(command, { stdin: 'ignore', stdout: 'ignore', stderr: 'pipe', detached: true }),
  )
  const late = Promise.withResolvers<undefined>()
  const timer = setTimeout(late.resolve, timeoutMs)
  const exitCode = await Promise.race([child.exited, late.promise])
  clearTimeout(timer)
  if (exitCode === 0) return
  if (exitCode !== undefined) throw new Error((await child.stderr.text()).trim().replace(/\s+/g, ' '))
  process.kill(-child.pid, 'SIGKILL')
  throw new Error(`the volume's server or disk did not answer within ${timeoutMs / 1000} s`)
}

/** Before this process itself opens something in a volume, which would hold all of it up. */
export const requireResponsive = (path: string): Promise<void> => runHostCommand(['stat', '-f', path], 15_000)
