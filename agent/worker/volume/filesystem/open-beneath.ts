import { closeSync, constants, fchmodSync, fchownSync, fstatSync, mkdirSync, openSync } from 'node:fs'
import { oPath } from '../../host/mount.ts'

const place = oPath | constants.O_NOFOLLOW

/** The owner and mode of a created directory. */
export interface DirectoryAttributes {
  uid: number
  gid: number
  mode: number
}

/** A path component is a symbolic link, which a container may have swapped into its volume. */
export class LinkError extends Error {
  override readonly name = 'LinkError'
}

/**
 * Opens a path below `root` one component at a time, never following a symbolic link, even one that is created
 * concurrently. With `given`, missing directories are created with exactly that owner and mode. Returns an O_PATH
 * descriptor, which the caller must close.
 */
export function openBeneath(root: string, names: readonly string[], given?: DirectoryAttributes): number {
  let fd = openSync(root, place | constants.O_DIRECTORY)
  for (const name of names) {
    const next = step(fd, name, given)
    closeSync(fd)
    if (next instanceof Error) throw next
    fd = next
  }
  return fd
}

/** A path to an open descriptor's file, which stays valid if the file is renamed. */
export const pathOf = (fd: number): string => `/proc/self/fd/${fd}`

function step(fd: number, name: string, given: DirectoryAttributes | undefined): number | Error {
  const path = `${pathOf(fd)}/${name}`
  try {
    const isNew = given !== undefined && make(path)
    const next = openSync(path, place)
    const stat = fstatSync(next)
    if (stat.isSymbolicLink()) {
      closeSync(next)
      return new LinkError(`${JSON.stringify(name)} is a link`)
    }
    if (isNew && stat.isDirectory()) give(next, given)
    return next
  } catch (error) {
    return error as Error
  }
}

function make(path: string): boolean {
  try {
    mkdirSync(path, { mode: 0o700 })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}

/** An O_PATH descriptor cannot change owner or mode, so the directory is reopened for reading. */
function give(directory: number, { uid, gid, mode }: DirectoryAttributes): void {
  const fd = openSync(pathOf(directory), constants.O_RDONLY | constants.O_DIRECTORY)
  try {
    fchownSync(fd, uid, gid)
    fchmodSync(fd, mode)
  } finally {
    closeSync(fd)
  }
}
