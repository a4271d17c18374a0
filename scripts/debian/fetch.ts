/** Fetches Debian packages for tests, which take whatever version the suite has. The build's inputs are locked instead. */

import { join } from 'node:path'
import { cacheDirectory, hasPackage, packageFile, readRecord, replaceFile } from '../inputs/cache.ts'
import type { DebianPackage } from './package.ts'
import { askMirror } from './suite.ts'

export { cacheDirectory, sha256 } from '../inputs/cache.ts'

export interface PackageWish {
  name: string
  /** Debian's name of the release, e.g. `trixie`. */
  suite: string
}

export interface FetchedPackage extends DebianPackage {
  /** The .deb on this machine. */
  file: string
}

export interface FetchOrder {
  /** Folder in the user's cache, so that a second run needs no network. One order per folder. */
  cache: string
  architecture: string
  wishes: readonly PackageWish[]
}

/** The packages of an order, in its sequence. The mirror is asked only if the cache does not have them all. */
export function fetchDebianPackages({ cache, architecture, wishes }: FetchOrder): FetchedPackage[] {
  const directory = cacheDirectory(join(cache, architecture))
  const wanted = wishes.map(({ name, suite }) => ({ name, suite, architecture }))
  const recordFile = join(directory, 'fetched.json')
  let record = readRecord<{ wanted: unknown; packages: DebianPackage[] }>(recordFile)
  if (
    !record ||
    !Bun.deepEquals(record.wanted, wanted) ||
    !record.packages.every((one) => hasPackage(directory, one))
  ) {
    console.error(`fetching Debian packages (${cache}, ${architecture})`)
    record = { wanted, packages: askMirror('downloadNewest', wanted, directory) }
    replaceFile(recordFile, JSON.stringify(record))
  }
  return record.packages.map((fetched) => ({ ...fetched, file: packageFile(directory, fetched) }))
}
