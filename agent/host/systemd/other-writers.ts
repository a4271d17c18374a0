import { realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'

/**
 * How somebody else than root could put another file in the place of this one, e.g. `user 1000 owns /home/a`; undefined
 * where nobody can. What root runs at every boot should be such a file.
 */
export function otherWriters(path: string): string | undefined {
  for (let at = realpathSync(path); ; at = dirname(at)) {
    const { uid, mode } = statSync(at)
    if (uid !== 0) return `user ${uid} owns ${at}`
    // Where it is sticky, as /tmp, others cannot touch what is root's.
    if ((mode & 0o002) !== 0 && (mode & 0o1000) === 0) return `all users may write to ${at}`
    if (at === '/') return undefined
  }
}
