/** The locked Debian packages on this machine: from the saved inputs, from the user's cache, or from the mirror. */

import { join } from 'node:path'
import { extractPackage } from '../debian/extract.ts'
import type { FetchedPackage } from '../debian/fetch.ts'
import type { PackageName } from '../debian/package.ts'
import { askMirror } from '../debian/suite.ts'
import { cacheDirectory, fillOnce, hasPackage, packageFile, sha256 } from './cache.ts'
import { packageKey, readLock } from './lock-file.ts'
import { isExact, savedInputs } from './mode.ts'
import { choosePackages } from './successors.ts'

/** The packages in the order of `wanted`. Unless the build is exact, some may be successors of the locked versions. */
export function fetchLocked(wanted: readonly PackageName[]): FetchedPackage[] {
  const entries = new Map(readLock().debian.map((each) => [packageKey(each), each]))
  const locked = wanted.map(packageKey).map((key) => {
    if (!entries.has(key)) throw new Error(`${key} is not in scripts/inputs.lock; run scripts/lock --keep-versions`)
    return entries.get(key)!
  })
  const saved = savedInputs()
  const directory = saved ? join(saved, 'debian') : cacheDirectory('debian')
  const taken = choosePackages(locked, {
    directory,
    isExact: isExact(),
    // Not on standard output, which some callers parse.
    warn: console.error,
    download() {
      if (saved) {
        const missing = packageKey(locked.find((each) => !hasPackage(directory, each))!)
        throw new Error(`the saved inputs have no intact ${missing}; they may be for another target or build machine`)
      }
      console.error(`fetching ${locked.length} Debian packages`)
      return askMirror('downloadLocked', locked, { directory, isExact: isExact() })
    },
  })
  return taken.map((each) => ({ ...each, file: packageFile(directory, each) }))
}

/** A directory in the user's cache with the files of these packages. Do not change it. */
export function unpackedPackages(packages: readonly Pick<FetchedPackage, 'file' | 'sha256'>[]): string {
  const id = sha256(packages.map((each) => each.sha256).join()).slice(0, 16)
  return fillOnce(join(cacheDirectory('unpacked'), id), (fresh) => {
    for (const { file } of packages) extractPackage(file, fresh)
  })
}
