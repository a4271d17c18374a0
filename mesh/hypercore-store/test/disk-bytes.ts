import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** The space allocated to the files below a directory. A merge may delete a file while the directory is being read. */
export function diskBytes(directory: string): number {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(join(directory, name), { throwIfNoEntry: false }))
    .reduce((total, stats) => total + (stats?.isFile() ? stats.blocks * 512 : 0), 0)
}
