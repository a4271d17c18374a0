import { constants, type Stats } from 'node:fs'
import { type FileHandle, lstat, open, opendir } from 'node:fs/promises'
import { join } from 'node:path'
import { pathOf } from './open-beneath.ts'

const blockBytes = 512
/** What is gone, or was changed for something else, by the time that it is opened. */
const goneCodes = new Set(['ENOENT', 'ENOTDIR', 'ELOOP'])

/** A file as it was when it was looked at. */
export interface FileEntry {
  path: string
  stat: Stats
}

export const bytesOf = ({ blocks }: Stats): number => blocks * blockBytes
/** For counting inodes. */
export const inodesOf = (): number => 1

/**
 * What a directory takes on its disk, with all below it; a file with several names counts once, other mounts not at
 * all. What vanishes meanwhile is left out, and so is where a link leads that took a directory's name: a container may
 * write there. `isOver` ends the count early: the figure then is too small.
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

/** The directory that was seen there; undefined when its name stands for another by now. */
export async function openSame({ path, stat }: FileEntry): Promise<FileHandle | undefined> {
  try {
    const handle = await open(path, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW)
    const { dev, ino } = await handle.stat()
    if (dev === stat.dev && ino === stat.ino) return handle
    await handle.close()
  } catch (error) {
    if (!goneCodes.has((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
  return undefined
}
