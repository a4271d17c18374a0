import { lstat, open, readdir, unlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { atPath, reach } from '../../../../../mesh/file/long-path.ts'
import { OwnDirectory } from '../../../../../mesh/removal/own-directory.ts'
import { mountsBelow } from '../../../../worker/host/mount.ts'
import { nextData } from '../../../data/volumes/index.ts'
import { nextHole, syncFileSystem } from './system-calls.ts'
import { entryOf, namesIn } from './verify.ts'

export const removeTree = (path: string): Promise<void> => new OwnDirectory(dirname(path)).remove(path)

/** Overwrites the files of a directory with zeros, and empties it. Needs no free space, and can be repeated. */
export async function eraseTree(directory: string, signal: AbortSignal): Promise<void> {
  const [mounted] = mountsBelow([directory])
  if (mounted !== undefined) throw new Error(`${mounted} is mounted: unmount it`)
  await overwrite(Buffer.from(directory), Buffer.alloc(1024 * 1024), signal)
  // The kernel would not write the zeros of a deleted file.
  syncFileSystem(directory)
  for (const name of await readdir(directory)) await removeTree(join(directory, name))
  syncFileSystem(directory)
}

async function overwrite(path: Buffer, zeros: Buffer, signal: AbortSignal): Promise<void> {
  const stats = await atPath(path, (short) => lstat(short))
  if (stats.isDirectory()) for (const name of await namesIn(path)) await overwrite(entryOf(path, name), zeros, signal)
  if (!stats.isFile()) return
  using reached = reach(path)
  // Only the last name is overwritten, because another name may be outside the directory.
  if (stats.nlink > 1) return await unlink(reached.path)
  await using file = await open(reached.path, 'r+').catch((error) => {
    // A program that is running cannot be written, and neither can a file whose key is gone.
    if (error.code !== 'ETXTBSY' && error.code !== 'ENOKEY') throw error
    return undefined
  })
  if (file === undefined) return
  for (let offset = nextData(file.fd, 0); offset < stats.size; offset = nextData(file.fd, offset)) {
    for (const end = nextHole(file.fd, offset) ?? stats.size; offset < end;) {
      signal.throwIfAborted()
      offset += (await file.write(zeros, 0, Math.min(zeros.length, end - offset), offset)).bytesWritten
    }
  }
}

/** Fills the file system with zeros, and frees the space again. The file has no name, so a crash frees it too. */
export async function wipeFreeSpace(
  folder: string,
  signal: AbortSignal,
  progress: (gigabytes: number) => void,
): Promise<void> {
  const path = join(folder, 'zeros')
  await using file = await open(path, 'w', 0o600)
  await unlink(path)
  let writtenBytes = 0
  for (const zeros of [Buffer.alloc(1024 * 1024), Buffer.alloc(4096)]) {
    try {
      for (;;) {
        signal.throwIfAborted()
        writtenBytes += (await file.write(zeros)).bytesWritten
        if (writtenBytes % 2 ** 30 === 0) progress(writtenBytes / 2 ** 30)
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
    }
    await file.sync()
  }
}
