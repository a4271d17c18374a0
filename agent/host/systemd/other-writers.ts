import { realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'

/**
 * How a user other than root could replace this file, such as `user 1000 owns /home/a`. Undefined if none can, which
 * should hold for every file that root runs at boot.
 */
export function otherWriters(path: string): string | undefined {
  for (let at = realpathSync(path); ; at = dirname(at)) {
    const { uid, mode } = statSync(at)
    if (uid !== 0) return `user ${uid} owns ${at}`
    // In a sticky directory such as /tmp, other users cannot replace root's files.
    if ((mode & 0o002) !== 0 && (mode & 0o1000) === 0) return `all users may write to ${at}`
    if (at === '/') return undefined
  }
}
