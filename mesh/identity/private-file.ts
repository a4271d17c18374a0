import { constants } from 'node:fs'
import { type FileHandle, mkdir, open, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncDirectory, writeAtomically } from '../file/atomic-file.ts'
import { isWindows } from '../file/platform.ts'

/** The file is there but may not be trusted: another user owns it or may read or write it. */
export class UnsafeFileError extends Error {
  override readonly name = 'UnsafeFileError'
}

/** Reads a secret; undefined when there is no such file. Throws UnsafeFileError when others could have read or changed it. */
export async function readPrivateFile(path: string): Promise<string | undefined> {
  return (await readPrivateBytes(path))?.toString()
}

export async function readPrivateBytes(path: string): Promise<Buffer | undefined> {
  let handle: FileHandle
  try {
    handle = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
  try {
    if (isWindows) return await handle.readFile()
    const { uid, mode } = await handle.stat()
    if (uid !== process.getuid!()) {
      throw new UnsafeFileError(
        `${path} belongs to user ${uid}, not to ${process.getuid!()}: remove it or change its owner`,
      )
    }
    if ((mode & 0o077) !== 0) {
      const shown = (mode & 0o777).toString(8).padStart(3, '0')
      throw new UnsafeFileError(`${path} is readable or writable by other users (mode ${shown}): run chmod 600 ${path}`)
    }
    return await handle.readFile()
  } finally {
    await handle.close()
  }
}

/** Writes a secret so that after a crash either the old or the new one is there, whole, and only its owner reads it. */
export async function writePrivateFile(path: string, text: string | Uint8Array): Promise<void> {
  await createPrivateDirectory(dirname(path))
  await writeAtomically(path, text, { mode: 0o600, reusesTemporary: true })
}

/** Removes a file, if it exists, so that it stays removed after a power cut. */
export async function removeDurably(path: string): Promise<void> {
  await rm(path, { force: true })
  await syncDirectory(dirname(path))
}

/**
 * Creates a directory with access for its owner only. Rejects an existing one that belongs to another user or is
 * world-writable.
 */
export async function createPrivateDirectory(path: string): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 })
  if (isWindows) return
  const { uid, mode } = await stat(path)
  if (uid !== process.getuid!()) {
    throw new UnsafeFileError(`${path} belongs to user ${uid}, not to ${process.getuid!()}: choose another directory`)
  }
  // Where it is sticky, as /tmp, others cannot touch what is ours.
  if ((mode & 0o002) !== 0 && (mode & 0o1000) === 0) {
    throw new UnsafeFileError(`${path} is writable by all users: check its contents, then run chmod o-w ${path}`)
  }
}
