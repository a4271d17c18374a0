/** The locked Debian packages on this machine: from the saved inputs, from the user's cache, or from the mirror. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { extractPackage } from '../debian/extract.ts'
import type { FetchedPackage } from '../debian/fetch.ts'
import type { DebianPackage, PackageName } from '../debian/package.ts'
import { askMirror } from '../debian/suite.ts'
import { isOlder } from '../debian/version.ts'
import { cacheDirectory, fillOnce, hasPackage, packageFile, replaceFile, sha256 } from './cache.ts'
import { packageKey, readLock } from './lock-file.ts'
import { isExact, savedInputs } from './mode.ts'

/** Records which package an earlier build took instead, so that the next build needs no network. */
const successorFile = (directory: string, locked: DebianPackage): string =>
  join(directory, `${locked.sha256}.successor`)

function cached(directory: string, locked: DebianPackage): DebianPackage | undefined {
  const record = successorFile(directory, locked)
  const taken: DebianPackage = !isExact() && existsSync(record) ? JSON.parse(readFileSync(record, 'utf8')) : locked
  return hasPackage(directory, taken) ? taken : undefined
}

const reported = new Set<string>()

function reportSuccessor(locked: DebianPackage, taken: DebianPackage): void {
  const text = isOlder(taken.version, locked.version)
    ? `the older ${taken.version}, which may lack security fixes; this mirror is out of date`
    : `its successor ${taken.name} ${taken.version}, signed by Debian; scripts/lock updates the lock file`
  if (!reported.has(locked.sha256)) console.log(`${locked.name} ${locked.version} is not on the mirror: using ${text}`)
  reported.add(locked.sha256)
}

function download(locked: DebianPackage[], directory: string): DebianPackage[] {
  console.error(`fetching ${locked.length} Debian packages`)
  const taken = askMirror('downloadLocked', locked, { directory, isExact: isExact() })
  for (const [index, each] of taken.entries()) {
    if (each.sha256 !== locked[index]!.sha256)
      replaceFile(successorFile(directory, locked[index]!), JSON.stringify(each))
  }
  return taken
}

/** The packages in the order of `wanted`. Unless the build is exact, some may be successors of the locked versions. */
export function fetchLocked(wanted: readonly PackageName[]): FetchedPackage[] {
  const entries = new Map(readLock().debian.map((each) => [packageKey(each), each]))
  const locked = wanted.map(packageKey).map((key) => {
    if (!entries.has(key)) throw new Error(`${key} is not in scripts/inputs.lock; run scripts/lock --keep-versions`)
    return entries.get(key)!
  })
  const saved = savedInputs()
  const directory = saved ? join(saved, 'debian') : cacheDirectory('debian')
  const present = locked.flatMap((each) => cached(directory, each) ?? [])
  if (saved && present.length < locked.length) {
    const missing = packageKey(locked.find((each) => !present.includes(each))!)
    throw new Error(`the saved inputs have no intact ${missing}; they may be for another target or build machine`)
  }
  return (present.length === locked.length ? present : download(locked, directory)).map((taken, index) => {
    if (taken.sha256 !== locked[index]!.sha256) reportSuccessor(locked[index]!, taken)
    return { ...taken, file: packageFile(directory, taken) }
  })
}

/** A directory in the user's cache with the files of these packages. Do not change it. */
export function unpackedPackages(packages: readonly Pick<FetchedPackage, 'file' | 'sha256'>[]): string {
  const id = sha256(packages.map((each) => each.sha256).join()).slice(0, 16)
  return fillOnce(join(cacheDirectory('unpacked'), id), (fresh) => {
    for (const { file } of packages) extractPackage(file, fresh)
  })
}
