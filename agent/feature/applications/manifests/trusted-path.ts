import type { Stats } from 'node:fs'
import { lstat, readlink } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'

const maxLinks = 40
const stickyBit = 0o1000

export interface ResolvedPath {
  /** Without symbolic links. */
  path: string
  stats: Stats
  /** Why a user other than root could change or replace it. */
  risk?: string
}

/**
 * Resolves `path` from the directory `from`, and checks the owner and mode of every directory and link on the way. Returns
 * undefined if the path does not exist. `watch` is called for the entries whose change is likely to alter the result.
 */
export async function resolveTrusted(
  from: string,
  path: string,
  watch: (directory: string, name: string) => void,
): Promise<ResolvedPath | undefined> {
  const names = namesOf(path)
  let directory = from
  let risk: string | undefined
  for (let links = 0; links <= maxLinks;) {
    const name = names.shift() ?? '.'
    const entry = join(directory, name)
    const isLast = names.length === 0
    let stats = await statsOf(entry)
    if (isLast || !stats?.isDirectory() || riskOf(entry, stats, isLast)) {
      watch(directory, name)
      // It may have changed before the watch began.
      stats = await statsOf(entry)
    }
    if (stats === undefined) return undefined
    risk ??= riskOf(entry, stats, isLast)
    if (stats.isSymbolicLink()) {
      const target = await readlink(entry)
      names.unshift(...namesOf(target))
      if (isAbsolute(target)) directory = '/'
      links++
    } else if (isLast) return { path: entry, stats, risk }
    else directory = entry
  }
  throw new Error('its symbolic links form a loop')
}

const namesOf = (path: string): string[] => path.split('/').filter(Boolean)

export const statsOf = (path: string): Promise<Stats | undefined> =>
  lstat(path).catch((error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? undefined : Promise.reject(error)))

/** Changes whenever the file does. */
export const fingerprintOf = (stats: Stats | undefined): string =>
  [stats?.dev, stats?.ino, stats?.size, stats?.mtimeMs, stats?.ctimeMs].join()

export function riskOf(path: string, stats: Stats, isLast: boolean): string | undefined {
  const danger = 'who would get cluster-admin permissions'
  if (stats.uid !== 0 && stats.uid !== process.geteuid!()) {
    return `${path} belongs to user ${stats.uid}, ${danger}: run chown -h root ${path}`
  }
  // In a sticky directory such as /tmp, other users cannot replace root's entries.
  const isProtected = stats.isSymbolicLink() || (!isLast && stats.mode & stickyBit) || !(stats.mode & 0o022)
  return isProtected ? undefined : `${path} is writable by other users, ${danger}: run chmod go-w ${path}`
}
