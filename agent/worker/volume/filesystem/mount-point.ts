/**
 * Mount points of external volumes. This thread never accesses the mounted file system, because its server may be
 * unreachable.
 */

import { existsSync, lstatSync, readdirSync, rmdirSync, unlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ProgramError, tryProgram } from '../../../../mesh/program/program.ts'
import { mountsBelow } from '../../host/mount.ts'

/** @param path resolved */
export const isMounted = (path: string): boolean => mountsBelow([dirname(path)]).includes(path)

/**
 * Removes an empty mount point and its empty parents below `top`. Returns false and keeps it if it contains data.
 * Throws while something is mounted there.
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

/**
 * Unmounts everything in the directory and removes the mount points. An unreachable server can block even a lazy
 * unmount; this then rejects after a minute.
 */
export async function unmountAllIn(folder: string, top: string): Promise<void> {
  for (const name of existsSync(folder) ? readdirSync(folder) : []) {
    const target = join(folder, name)
    // Lazily, without the helper and without resolving the path: each of them would ask the server.
    while (isMounted(target)) await runHostCommand(['umount', '-l', '-i', '-c', target], 60_000)
    removeMountPoint(target, top)
  }
}

/** Runs a host program that may block on a server or disk. Throws with the program's output. */
export async function runHostCommand(command: string[], timeoutMs: number): Promise<void> {
  const result = await tryProgram(command, { timeoutMs, forks: true })
  if (result.exceeded) throw new Error(`the volume's server or disk did not answer within ${timeoutMs / 1000} s`)
  if (result.exitCode !== 0) throw new ProgramError(command[0]!, result)
}

/** Checks from a child process that a volume responds, before this process opens a file in it and risks blocking. */
export const requireResponsive = (path: string): Promise<void> => runHostCommand(['stat', '-f', path], 15_000)
