import { closeSync, constants, fstatSync, openSync } from 'node:fs'
import { chmod, chown, type FileHandle, mkdir, open } from 'node:fs/promises'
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
 * concurrently. Returns an O_PATH descriptor, which the caller must close.
 */
export function openBeneath(root: string, names: readonly string[]): number {
  let fd = openSync(root, place | constants.O_DIRECTORY)
  try {
    for (const name of names) {
      const parent = fd
      fd = openSync(`${pathOf(parent)}/${name}`, place)
      closeSync(parent)
      if (fstatSync(fd).isSymbolicLink()) throw isLink(name)
    }
    return fd
  } catch (error) {
    closeSync(fd)
    throw error
  }
}

/**
 * Like `openBeneath`, but off the main thread: a frozen mirror resumes only after the agent has fenced its peer. With
 * `given`, missing directories are created with exactly that owner and mode.
 */
export async function openOrCreateBeneath(
  root: string,
  names: readonly string[],
  given?: DirectoryAttributes,
): Promise<FileHandle> {
  let handle = await open(root, place | constants.O_DIRECTORY)
  try {
    for (const name of names) {
      const parent = handle
      const path = `${pathOf(parent.fd)}/${name}`
      const isNew = given !== undefined && (await make(path))
      handle = await open(path, place)
      await parent.close()
      const stat = await handle.stat()
      if (stat.isSymbolicLink()) throw isLink(name)
      if (!isNew || !stat.isDirectory()) continue
      await chown(pathOf(handle.fd), given.uid, given.gid)
      await chmod(pathOf(handle.fd), given.mode)
    }
    return handle
  } catch (error) {
    await handle.close()
    throw error
  }
}

/** A path to an open descriptor's file, which stays valid if the file is renamed. */
export const pathOf = (fd: number): string => `/proc/self/fd/${fd}`

const isLink = (name: string): LinkError => new LinkError(`${JSON.stringify(name)} is a link`)

async function make(path: string): Promise<boolean> {
  try {
    await mkdir(path, { mode: 0o700 })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}
