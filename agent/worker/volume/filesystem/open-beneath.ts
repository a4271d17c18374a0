import { closeSync, constants, fchmodSync, fchownSync, fstatSync, mkdirSync, openSync } from 'node:fs'
import { oPath } from '../../host/mount.ts'

const place = oPath | constants.O_NOFOLLOW

/** What a new directory gets. */
export interface DirectoryAttributes {
  uid: number
  gid: number
  mode: number
}

/** Whose name another may change for a link while it is used: a container in its volume. */
export class LinkError extends Error {
  override readonly name = 'LinkError'
}

/**
 * Opens what lies below a directory, name by name, from one descriptor to the next: a link on the way is never followed,
 * whoever puts it there and whenever. With `given`, missing directories are made, with just these permissions and
 * owners. The descriptor names the place (O_PATH); close it.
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

/** Where an open descriptor leads, whatever its names have become. */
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

/** A place cannot be changed, only what is open for reading. */
function give(directory: number, { uid, gid, mode }: DirectoryAttributes): void {
  const fd = openSync(pathOf(directory), constants.O_RDONLY | constants.O_DIRECTORY)
  try {
    fchownSync(fd, uid, gid)
    fchmodSync(fd, mode)
  } finally {
    closeSync(fd)
  }
}
