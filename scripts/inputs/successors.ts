/** Decides when the cache is enough for locked packages, and remembers the versions that a mirror had instead of them. */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { DebianPackage } from '../debian/package.ts'
import { isOlder } from '../debian/version.ts'
import { hasPackage, readRecord, replaceFile } from './cache.ts'

export interface PackageSupply {
  /** Has the packages, and the records of their successors. */
  directory: string
  isExact: boolean
  /** Downloads each locked package or its successor into the directory. */
  download(): DebianPackage[]
  warn(text: string): void
}

/** The records that this process has reported. It does not ask the mirror about them again. */
const reported = new Set<string>()

function describe(locked: DebianPackage, taken: DebianPackage): string {
  const text = isOlder(taken.version, locked.version)
    ? `the older ${taken.version}, which may lack security fixes; set SKEIN_DEBIAN_MIRROR to a current mirror`
    : `its successor ${taken.name} ${taken.version}, signed by Debian; scripts/lock updates the lock file`
  return `${locked.name} ${locked.version} is not on the mirror: using ${text}`
}

/** The packages to build with, in the order of `locked`. */
export function choosePackages(locked: DebianPackage[], supply: PackageSupply): DebianPackage[] {
  const { directory, isExact, download, warn } = supply
  const isCached = (packages: DebianPackage[]) => packages.every((each) => hasPackage(directory, each))
  if (isCached(locked)) return locked
  if (isExact) return download()
  const records = locked.map(({ sha256 }) => join(directory, `${sha256}.successor`))
  let taken = locked.map((each, index) => readRecord<DebianPackage>(records[index]!) ?? each)
  const canUseCache = isCached(taken)
  // An older version may be the result of a short outage of the security updates.
  const shouldRetry = taken.some(
    ({ version }, index) => isOlder(version, locked[index]!.version) && !reported.has(records[index]!),
  )
  if (!canUseCache || shouldRetry) {
    try {
      taken = download()
    } catch (error) {
      if (!canUseCache) throw error
      warn(`continuing with the packages in the cache: ${(error as Error).message}`)
    }
  }
  for (const [index, each] of taken.entries()) {
    const [record, wanted] = [records[index]!, locked[index]!]
    if (each.sha256 === wanted.sha256) {
      rmSync(record, { force: true })
      continue
    }
    replaceFile(record, JSON.stringify(each))
    if (!reported.has(record)) warn(describe(wanted, each))
    reported.add(record)
  }
  return taken
}
