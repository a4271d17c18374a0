import { constants, type Stats } from 'node:fs'
import { type FileHandle, lstat, open, opendir } from 'node:fs/promises'
import { join } from 'node:path'
import { atPath } from '../../../../mesh/file/long-path.ts'
import { pathOf } from './open-beneath.ts'

const blockBytes = 512
/** Errors for an entry that was removed or replaced before it was opened. */
const goneCodes = new Set(['ENOENT', 'ENOTDIR', 'ELOOP'])

/** A path with its stats at the time it was listed. */
export interface FileEntry {
  path: string
  stat: Stats
}

export const bytesOf = ({ blocks }: Stats): number => blocks * blockBytes
/** For counting inodes. */
export const inodesOf = (): number => 1

/**
 * The recursive disk usage of a directory. Hard-linked files count once, and other mounts are skipped. Containers may
 * write concurrently, so entries that vanish or are replaced by a link are skipped too. `isOver` stops the count early,
 * with a result that is too small.
 */
export async function diskUsage(
  directory: string,
  isOver: (bytes: number) => boolean = () => false,
  measure: (stat: Stats) => number = bytesOf,
): Promise<number> {
  const root = await lstat(directory)
  const seen = new Set<number>()
  let bytes = measure(root)
  const waiting: FileEntry[] = [{ path: directory, stat: root }]
  while (waiting.length > 0 && !isOver(bytes)) {
    const current = waiting.pop()!
    const handle = await openSame(current)
    if (handle === undefined) continue
    try {
      for await (const { name } of await opendir(pathOf(handle.fd))) {
        const stat = await lstat(join(pathOf(handle.fd), name)).catch(() => undefined)
        if (!stat || stat.dev !== root.dev || seen.has(stat.ino)) continue
        if (stat.nlink > 1 && !stat.isDirectory()) seen.add(stat.ino)
        bytes += measure(stat)
        if (stat.isDirectory()) waiting.push({ path: join(current.path, name), stat })
        else if (isOver(bytes)) break
      }
    } finally {
      await handle.close()
    }
  }
  return bytes
}

/** Opens the listed directory; undefined if the path now refers to another file. */
export async function openSame({ path, stat }: FileEntry): Promise<FileHandle | undefined> {
  try {
    const flags = constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW
    const handle = await atPath(Buffer.from(path), (short) => open(short, flags))
    const { dev, ino } = await handle.stat()
    if (dev === stat.dev && ino === stat.ino) return handle
    await handle.close()
  } catch (error) {
    if (!goneCodes.has((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
  return undefined
}
